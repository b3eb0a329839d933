# Generated from the chart by `npm run generate k8s`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: paxosclusters.synod.dev
  labels:
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.3.0
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  group: synod.dev
  scope: Namespaced
  names:
    kind: PaxosCluster
    listKind: PaxosClusterList
    plural: paxosclusters
    singular: paxoscluster
    shortNames:
      - synod
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: Ready and desired members.
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: The current leader.
        - name: Ballot
          type: string
          jsonPath: .status.ballot
          description: The leader's ballot.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: A cluster of members that replicate a key-value store with Paxos.
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 52 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: the name must have at most 52 lower-case letters, digits and dashes, start with a letter and end with a letter or digit, because pods, Services and labels contain it
              reason: FieldValueInvalid
            - rule: '!self.metadata.name.endsWith(''-members'') && !self.metadata.name.endsWith(''-leader'')'
              message: the name must not end with -members or -leader, because it could collide with the Service of another cluster
              reason: FieldValueInvalid
            - rule: '!isQuantity(self.spec.storage.size) || quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 || (has(oldSelf.status) && has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(one, one.reason == ''VolumesCannotGrow''))'
              message: storage.size can only be increased, because volumes cannot shrink
              fieldPath: .spec.storage.size
              reason: FieldValueInvalid
          required:
            - spec
          properties:
            apiVersion:
              description: synod.dev/v1alpha1
              type: string
            kind:
              description: PaxosCluster
              type: string
            metadata:
              type: object
            spec:
              description: The desired state of the cluster. The controller brings the cluster to this state, one safe step at a time.
              type: object
              x-kubernetes-validations:
                - rule: '!has(self.service) || !has(self.service.type) || self.service.type == ''ClusterIP'' || !has(self.security) || !has(self.security.clients) || self.security.clients == ''Require'''
                  message: service.type must be ClusterIP while security.clients is Accept, because anybody outside could read and write all keys
                - rule: '!has(self.service) || !has(self.service.type) || self.service.type == ''ClusterIP'' || !has(self.etcd) || !has(self.etcd.tls) || self.etcd.tls'
                  message: service.type must be ClusterIP while etcd.tls is false, because passwords would travel unencrypted
                - rule: '!has(self.service) || !has(self.service.type) || self.service.type != ''NodePort'' || !has(self.service.loadBalancerSourceRanges) || size(self.service.loadBalancerSourceRanges) == 0'
                  message: service.loadBalancerSourceRanges does not limit a NodePort. Remove it, and use a firewall
              required:
                - image
              properties:
                replicas:
                  description: 'The number of members. The cluster serves requests while more than half of them are up: 3 members tolerate the loss of one, and 5 the loss of two. An even number tolerates no more failures than the odd number below it. 0 stops the cluster, and keeps its data and its membership.'
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 9
                  default: 3
                image:
                  description: The image of the members. When it changes, the members are updated one at a time, the leader last.
                  type: string
                  minLength: 1
                  maxLength: 512
                  pattern: ^\S+$
                imagePullPolicy:
                  description: When to pull the image.
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  default: IfNotPresent
                imagePullSecrets:
                  description: Secrets in this namespace with credentials for pulling the image.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: The name of the Secret.
                        type: string
                storage:
                  description: The members' volumes, one for each.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                      message: storage.storageClassName cannot be changed, because volumes cannot move to another storage class. If the cluster has never started, delete it and its claims, and create it again
                  properties:
                    size:
                      description: The size of each volume, such as 1Gi, and at least 64Mi. With twice a member's memory, data cannot fill it. The size can be increased if the storage class allows volume expansion. It can be reduced only while Degraded has the reason VolumesCannotGrow.
                      type: string
                      maxLength: 32
                      default: 1Gi
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('64Mi')) >= 0
                          message: storage.size must be a quantity such as 1Gi, and at least 64Mi
                    storageClassName:
                      description: The storage class of the volumes. By default, the cluster's default class. An empty text selects volumes without a class. Cannot be changed later.
                      type: string
                      maxLength: 253
                    labels:
                      description: Labels for the volume claims. A change reaches existing claims too.
                      type: object
                      maxProperties: 32
                      x-kubernetes-validations:
                        - rule: self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))
                          message: 'storage.labels must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}: Services and the controller use these labels to find the members'
                        - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a domain and a slash
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                    annotations:
                      description: Annotations for the volume claims. A change reaches existing claims too.
                      type: object
                      maxProperties: 64
                      x-kubernetes-validations:
                        - rule: self.all(key, !key.matches('^(synod[.]dev|(pv|volume|volume[.]beta)[.]kubernetes[.]io)/'))
                          message: storage.annotations must not contain synod.dev/…, or the annotations with which Kubernetes binds volumes
                      additionalProperties:
                        type: string
                    whenScaled:
                      description: Whether to keep or delete a volume after its member was removed by scaling down. If the cluster scales up again, a new member uses the kept volume.
                      type: string
                      enum:
                        - Retain
                        - Delete
                      default: Retain
                    whenDeleted:
                      description: Whether to keep or delete the claims, the key, the CA and the bootstrap record when the PaxosCluster is deleted. A new PaxosCluster of the same name continues with any data that it finds.
                      type: string
                      enum:
                        - Retain
                        - Delete
                      default: Retain
                resources:
                  description: CPU and memory for each member. All data is kept in memory, so provide twice the size of the data plus 250Mi. The member with the least memory decides how much the cluster can hold. Without a request or a limit for them, a member requests 100m of CPU and 256Mi of memory.
                  type: object
                  properties:
                    claims:
                      description: Claims lists the names of resources, defined in spec.resourceClaims, that are used by this container. This field depends on the DynamicResourceAllocation feature gate.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      type: array
                      items:
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: Name must match the name of one entry in pod.spec.resourceClaims of the Pod where this field is used. It makes that resource available inside a container.
                            type: string
                          request:
                            description: Request is the name chosen for a request in the referenced claim. If empty, everything from the claim is made available, otherwise only the result of this request.
                            type: string
                    limits:
                      description: Limits describes the maximum amount of compute resources allowed.
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    requests:
                      description: Requests describes the minimum amount of compute resources required. If Requests is omitted for a container, it defaults to Limits if that is explicitly specified, otherwise to an implementation-defined value.
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                paused:
                  description: Whether to pause the controller for this cluster. While true, the controller does not scale, update, replace or repair anything. It still reports the status and the leader, and the members keep serving requests.
                  type: boolean
                  default: false
                replaceAfterSeconds:
                  description: Lets the controller replace a member whose Node was deleted, and whose pod cannot start elsewhere. The leader must not have heard from the member for this long, and the others must have a working majority. The controller deletes the member's volume claim, for one member at a time. By default, it never does.
                  type: integer
                  format: int32
                  minimum: 10
                  maximum: 2592000
                affinity:
                  description: Scheduling rules for the members, as in a pod. By default, the members prefer different zones, and then different nodes. A podAntiAffinity replaces that default.
                  type: object
                  properties:
                    nodeAffinity:
                      description: Node affinity is a group of node affinity scheduling rules.
                      type: object
                      properties:
                        preferredDuringSchedulingIgnoredDuringExecution:
                          description: The scheduler will prefer to schedule pods to nodes that satisfy the affinity expressions specified by this field, but it may choose a node that violates one or more of the expressions. The node that is most preferred is the one with the greatest sum of weights, i.e. for each node that meets all of the scheduling requirements (resource request, requiredDuringScheduling affinity expressions, etc.), compute a sum by iterating through the elements of this field and adding "weight" to the sum if the node matches the corresponding matchExpressions; the node(s) with the highest sum are the most preferred.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - preference
                              - weight
                            properties:
                              preference:
                                description: A null or empty node selector term matches no objects. The requirements of them are ANDed.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: A list of node selector requirements by node's labels.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: Represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists, DoesNotExist.
                                          type: string
                                        values:
                                          description: An array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchFields:
                                    description: A list of node selector requirements by node's fields.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: Represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists, DoesNotExist.
                                          type: string
                                        values:
                                          description: An array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                              weight:
                                description: Weight associated with matching the corresponding nodeSelectorTerm, in the range 1-100.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                        requiredDuringSchedulingIgnoredDuringExecution:
                          description: A node selector represents the union of the results of one or more label queries over a set of nodes; that is, it represents the OR of the selectors represented by the node selector terms.
                          type: object
                          x-kubernetes-map-type: atomic
                          required:
                            - nodeSelectorTerms
                          properties:
                            nodeSelectorTerms:
                              description: Required. A list of node selector terms.
                              x-kubernetes-list-type: atomic
                              type: array
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: A list of node selector requirements by node's labels.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: Represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists, DoesNotExist.
                                          type: string
                                        values:
                                          description: An array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchFields:
                                    description: A list of node selector requirements by node's fields.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: Represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists, DoesNotExist.
                                          type: string
                                        values:
                                          description: An array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                    podAffinity:
                      description: Pod affinity is a group of inter pod affinity scheduling rules.
                      type: object
                      properties:
                        preferredDuringSchedulingIgnoredDuringExecution:
                          description: The scheduler will prefer to schedule pods to nodes that satisfy the affinity expressions specified by this field, but it may choose a node that violates one or more of the expressions. The node that is most preferred is the one with the greatest sum of weights, i.e. for each node that meets all of the scheduling requirements (resource request, requiredDuringScheduling affinity expressions, etc.), compute a sum by iterating through the elements of this field and adding "weight" to the sum if the node has pods which matches the corresponding podAffinityTerm; the node(s) with the highest sum are the most preferred.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - podAffinityTerm
                              - weight
                            properties:
                              podAffinityTerm:
                                description: Defines a set of pods (namely those matching the labelSelector relative to the given namespace(s)) that this pod should be co-located (affinity) or not co-located (anti-affinity) with, where co-located is defined as running on a node whose value of the label with key <topologyKey> matches that of any node on which a pod of the set of pods is running
                                type: object
                                required:
                                  - topologyKey
                                properties:
                                  labelSelector:
                                    description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                              type: string
                                            values:
                                              description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                        type: object
                                        additionalProperties:
                                          type: string
                                  matchLabelKeys:
                                    description: MatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    description: MismatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  namespaceSelector:
                                    description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                              type: string
                                            values:
                                              description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                        type: object
                                        additionalProperties:
                                          type: string
                                  namespaces:
                                    description: namespaces specifies a static list of namespace names that the term applies to. The term is applied to the union of the namespaces listed in this field and the ones selected by namespaceSelector. null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    description: This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching the labelSelector in the specified namespaces, where co-located is defined as running on a node whose value of the label with key topologyKey matches that of any node on which any of the selected pods is running. Empty topologyKey is not allowed.
                                    type: string
                              weight:
                                description: weight associated with matching the corresponding podAffinityTerm, in the range 1-100.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                        requiredDuringSchedulingIgnoredDuringExecution:
                          description: If the affinity requirements specified by this field are not met at scheduling time, the pod will not be scheduled onto the node. If the affinity requirements specified by this field cease to be met at some point during pod execution (e.g. due to a pod label update), the system may or may not try to eventually evict the pod from its node.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - topologyKey
                            properties:
                              labelSelector:
                                description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchLabels:
                                    description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                    type: object
                                    additionalProperties:
                                      type: string
                              matchLabelKeys:
                                description: MatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              mismatchLabelKeys:
                                description: MismatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              namespaceSelector:
                                description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchLabels:
                                    description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                    type: object
                                    additionalProperties:
                                      type: string
                              namespaces:
                                description: namespaces specifies a static list of namespace names that the term applies to. The term is applied to the union of the namespaces listed in this field and the ones selected by namespaceSelector. null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              topologyKey:
                                description: This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching the labelSelector in the specified namespaces, where co-located is defined as running on a node whose value of the label with key topologyKey matches that of any node on which any of the selected pods is running. Empty topologyKey is not allowed.
                                type: string
                    podAntiAffinity:
                      description: Pod anti affinity is a group of inter pod anti affinity scheduling rules.
                      type: object
                      properties:
                        preferredDuringSchedulingIgnoredDuringExecution:
                          description: The scheduler will prefer to schedule pods to nodes that satisfy the anti-affinity expressions specified by this field, but it may choose a node that violates one or more of the expressions. The node that is most preferred is the one with the greatest sum of weights, i.e. for each node that meets all of the scheduling requirements (resource request, requiredDuringScheduling anti-affinity expressions, etc.), compute a sum by iterating through the elements of this field and subtracting "weight" from the sum if the node has pods which matches the corresponding podAffinityTerm; the node(s) with the highest sum are the most preferred.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - podAffinityTerm
                              - weight
                            properties:
                              podAffinityTerm:
                                description: Defines a set of pods (namely those matching the labelSelector relative to the given namespace(s)) that this pod should be co-located (affinity) or not co-located (anti-affinity) with, where co-located is defined as running on a node whose value of the label with key <topologyKey> matches that of any node on which a pod of the set of pods is running
                                type: object
                                required:
                                  - topologyKey
                                properties:
                                  labelSelector:
                                    description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                              type: string
                                            values:
                                              description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                        type: object
                                        additionalProperties:
                                          type: string
                                  matchLabelKeys:
                                    description: MatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    description: MismatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  namespaceSelector:
                                    description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                              type: string
                                            values:
                                              description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                        type: object
                                        additionalProperties:
                                          type: string
                                  namespaces:
                                    description: namespaces specifies a static list of namespace names that the term applies to. The term is applied to the union of the namespaces listed in this field and the ones selected by namespaceSelector. null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    description: This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching the labelSelector in the specified namespaces, where co-located is defined as running on a node whose value of the label with key topologyKey matches that of any node on which any of the selected pods is running. Empty topologyKey is not allowed.
                                    type: string
                              weight:
                                description: weight associated with matching the corresponding podAffinityTerm, in the range 1-100.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                        requiredDuringSchedulingIgnoredDuringExecution:
                          description: If the anti-affinity requirements specified by this field are not met at scheduling time, the pod will not be scheduled onto the node. If the anti-affinity requirements specified by this field cease to be met at some point during pod execution (e.g. due to a pod label update), the system may or may not try to eventually evict the pod from its node.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - topologyKey
                            properties:
                              labelSelector:
                                description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchLabels:
                                    description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                    type: object
                                    additionalProperties:
                                      type: string
                              matchLabelKeys:
                                description: MatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              mismatchLabelKeys:
                                description: MismatchLabelKeys is a set of pod label keys to select which pods will be taken into consideration. The keys are used to lookup values from the incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)` to select the group of existing pods which pods will be taken into consideration for the incoming pod's pod (anti) affinity.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              namespaceSelector:
                                description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchLabels:
                                    description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                    type: object
                                    additionalProperties:
                                      type: string
                              namespaces:
                                description: namespaces specifies a static list of namespace names that the term applies to. The term is applied to the union of the namespaces listed in this field and the ones selected by namespaceSelector. null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              topologyKey:
                                description: This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching the labelSelector in the specified namespaces, where co-located is defined as running on a node whose value of the label with key topologyKey matches that of any node on which any of the selected pods is running. Empty topologyKey is not allowed.
                                type: string
                tolerations:
                  description: Node taints that members, archiver and jobs tolerate, as in a pod.
                  x-kubernetes-list-type: atomic
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    properties:
                      effect:
                        description: Effect indicates the taint effect to match. Empty means match all taint effects.
                        type: string
                      key:
                        description: Key is the taint key that the toleration applies to. Empty means match all taint keys.
                        type: string
                      operator:
                        description: Operator represents a key's relationship to the value. Valid operators are Exists, Equal, Lt, and Gt.
                        type: string
                      tolerationSeconds:
                        description: TolerationSeconds represents the period of time the toleration (which must be of effect NoExecute, otherwise this field is ignored) tolerates the taint. By default, it is not set, which means tolerate the taint forever (do not evict).
                        type: integer
                        format: int64
                      value:
                        description: Value is the taint value the toleration matches to. If the operator is Exists, the value should be empty, otherwise just a regular string.
                        type: string
                nodeSelector:
                  description: Labels that a node must have to run members, archiver and jobs, besides kubernetes.io/os=linux.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: string
                topologySpreadConstraints:
                  description: How to spread the members, as in a pod. It replaces the default of affinity.
                  x-kubernetes-list-type: atomic
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                    properties:
                      labelSelector:
                        description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          matchExpressions:
                            description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                            x-kubernetes-list-type: atomic
                            type: array
                            items:
                              type: object
                              required:
                                - key
                                - operator
                              properties:
                                key:
                                  description: key is the label key that the selector applies to.
                                  type: string
                                operator:
                                  description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                  type: string
                                values:
                                  description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                  x-kubernetes-list-type: atomic
                                  type: array
                                  items:
                                    type: string
                          matchLabels:
                            description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                            type: object
                            additionalProperties:
                              type: string
                      matchLabelKeys:
                        description: MatchLabelKeys is a set of pod label keys to select the pods over which spreading will be calculated. The keys are used to lookup values from the incoming pod labels, those key-value labels are ANDed with labelSelector to select the group of existing pods over which spreading will be calculated for the incoming pod.
                        x-kubernetes-list-type: atomic
                        type: array
                        items:
                          type: string
                      maxSkew:
                        description: MaxSkew describes the degree to which pods may be unevenly distributed. When `whenUnsatisfiable=DoNotSchedule`, it is the maximum permitted difference between the number of matching pods in the target topology and the global minimum.
                        type: integer
                        format: int32
                        minimum: 1
                      minDomains:
                        description: MinDomains indicates a minimum number of eligible domains. When the number of eligible domains with matching topology keys is less than minDomains, Pod Topology Spread treats "global minimum" as 0, and then the calculation of Skew is performed.
                        type: integer
                        format: int32
                        minimum: 1
                      nodeAffinityPolicy:
                        description: 'NodeAffinityPolicy indicates how we will treat Pod''s nodeAffinity/nodeSelector when calculating pod topology spread skew. Options are: - Honor: only nodes matching nodeAffinity/nodeSelector are included in the calculations. - Ignore: nodeAffinity/nodeSelector are ignored.'
                        type: string
                      nodeTaintsPolicy:
                        description: 'NodeTaintsPolicy indicates how we will treat node taints when calculating pod topology spread skew. Options are: - Honor: nodes without taints, along with tainted nodes for which the incoming pod has a toleration, are included. - Ignore: node taints are ignored.'
                        type: string
                      topologyKey:
                        description: TopologyKey is the key of node labels. Nodes that have a label with this key and identical values are considered to be in the same topology.
                        type: string
                      whenUnsatisfiable:
                        description: WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy the spread constraint. - DoNotSchedule (default) tells the scheduler not to schedule it. - ScheduleAnyway tells the scheduler to schedule the pod in any location,   but giving higher precedence to topologies that would help reduce the   skew. A constraint is considered "Unsatisfiable" for an incoming pod if and only if every possible node assignment for that pod would violate "MaxSkew" on some topology.
                        type: string
                priorityClassName:
                  description: The priority class of members, archiver and jobs.
                  type: string
                  maxLength: 253
                podLabels:
                  description: Additional labels for the members' pods.
                  type: object
                  maxProperties: 32
                  x-kubernetes-validations:
                    - rule: self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))
                      message: 'podLabels must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}: Services and the controller use these labels to find the members'
                    - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a domain and a slash
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                podAnnotations:
                  description: Additional annotations for the members' pods.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: string
                commonLabels:
                  description: Additional labels for the pods and everything else that is deleted together with this resource. The volumes, the bootstrap record and the key are not.
                  type: object
                  maxProperties: 32
                  x-kubernetes-validations:
                    - rule: self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))
                      message: 'commonLabels must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}: Services and the controller use these labels to find the members'
                    - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a domain and a slash
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                commonAnnotations:
                  description: Additional annotations for the pods and everything else that is deleted together with this resource.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: string
                extraEnv:
                  description: Additional environment variables for members, archiver and jobs, as in a container.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  maxItems: 64
                  x-kubernetes-validations:
                    - rule: self.all(one, !(one.name in ['POD_NAME', 'SYNOD_KEY_DIR', 'SYNOD_HOLD_STATE_VERSION', 'SYNOD_ALLOW_HOST']))
                      message: 'extraEnv must not contain POD_NAME, SYNOD_KEY_DIR, SYNOD_HOLD_STATE_VERSION or SYNOD_ALLOW_HOST: the controller sets them from other fields'
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: Name of the environment variable. May consist of any printable ASCII characters except '='.
                        type: string
                        maxLength: 253
                      value:
                        description: Variable references $(VAR_NAME) are expanded using the previously defined environment variables in the container and any service environment variables. If a variable cannot be resolved, the reference in the input string will be unchanged.
                        type: string
                      valueFrom:
                        description: EnvVarSource represents a source for the value of an EnvVar.
                        type: object
                        properties:
                          configMapKeyRef:
                            description: Selects a key from a ConfigMap.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - key
                            properties:
                              key:
                                description: The key to select.
                                type: string
                              name:
                                description: Name of the referent. This field is effectively required, but due to backwards compatibility is allowed to be empty.
                                type: string
                              optional:
                                description: Specify whether the ConfigMap or its key must be defined
                                type: boolean
                          fieldRef:
                            description: ObjectFieldSelector selects an APIVersioned field of an object.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - fieldPath
                            properties:
                              apiVersion:
                                description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                type: string
                              fieldPath:
                                description: Path of the field to select in the specified API version.
                                type: string
                          resourceFieldRef:
                            description: ResourceFieldSelector represents container resources (cpu, memory) and their output format
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - resource
                            properties:
                              containerName:
                                description: 'Container name: required for volumes, optional for env vars'
                                type: string
                              divisor:
                                description: Specifies the output format of the exposed resources, defaults to "1"
                                x-kubernetes-int-or-string: true
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              resource:
                                description: 'Required: resource to select'
                                type: string
                          secretKeyRef:
                            description: SecretKeySelector selects a key of a Secret.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - key
                            properties:
                              key:
                                description: The key of the secret to select from. Must be a valid secret key.
                                type: string
                              name:
                                description: Name of the referent. This field is effectively required, but due to backwards compatibility is allowed to be empty.
                                type: string
                              optional:
                                description: Specify whether the Secret or its key must be defined
                                type: boolean
                extraEnvFrom:
                  description: ConfigMaps and Secrets whose entries become environment variables of members, archiver and jobs.
                  x-kubernetes-list-type: atomic
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    properties:
                      configMapRef:
                        description: ConfigMapEnvSource selects a ConfigMap to populate the environment variables with. The contents of the target ConfigMap's Data field will represent the key-value pairs as environment variables.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          name:
                            description: Name of the referent. This field is effectively required, but due to backwards compatibility is allowed to be empty.
                            type: string
                          optional:
                            description: Specify whether the ConfigMap must be defined
                            type: boolean
                      prefix:
                        description: Optional text to prepend to the name of each environment variable. May consist of any printable ASCII characters except '='.
                        type: string
                      secretRef:
                        description: SecretEnvSource selects a Secret to populate the environment variables with. The contents of the target Secret's Data field will represent the key-value pairs as environment variables.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          name:
                            description: Name of the referent. This field is effectively required, but due to backwards compatibility is allowed to be empty.
                            type: string
                          optional:
                            description: Specify whether the Secret must be defined
                            type: boolean
                extraVolumes:
                  description: Additional volumes for members, archiver and jobs. The condition Degraded reports it if Kubernetes refuses one. Types that reach outside the namespace, such as hostPath, need the chart's controller.allow.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  maxItems: 32
                  x-kubernetes-validations:
                    - rule: self.all(one, !(one.name in ['data', 'key']) && !one.name.startsWith('synod'))
                      message: 'extraVolumes must not be named data or key, or begin with synod: the pods have such volumes'
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required:
                      - name
                    properties:
                      name:
                        description: name of the volume. Must be a DNS_LABEL and unique within the pod.
                        type: string
                        maxLength: 63
                extraVolumeMounts:
                  description: The mounts of the additional volumes, as in a container.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - mountPath
                  type: array
                  maxItems: 32
                  x-kubernetes-validations:
                    - rule: self.all(one, !one.mountPath.startsWith('/var/lib/synod') && !one.mountPath.startsWith('/etc/synod/key'))
                      message: 'extraVolumeMounts must not cover /var/lib/synod or /etc/synod/key: the members keep their data and their key there'
                  items:
                    type: object
                    required:
                      - mountPath
                      - name
                    properties:
                      mountPath:
                        description: Path within the container at which the volume should be mounted. Must not contain ':'.
                        type: string
                        maxLength: 1024
                      mountPropagation:
                        description: mountPropagation determines how mounts are propagated from the host to container and the other way around. When not set, MountPropagationNone is used.
                        type: string
                      name:
                        description: This must match the Name of a Volume.
                        type: string
                      readOnly:
                        description: Mounted read-only if true, read-write otherwise (false or unspecified). Defaults to false.
                        type: boolean
                      recursiveReadOnly:
                        description: RecursiveReadOnly specifies whether read-only mounts should be handled recursively. If ReadOnly is false, this field has no meaning and must be unspecified.
                        type: string
                      subPath:
                        description: Path within the volume from which the container's volume should be mounted. Defaults to "" (volume's root).
                        type: string
                      subPathExpr:
                        description: Expanded path within the volume from which the container's volume should be mounted. Behaves similarly to SubPath but environment variable references $(VAR_NAME) are expanded using the container's environment.
                        type: string
                podSecurityContext:
                  description: Fields that replace those of the default security context of all the cluster's pods. Privileges need the chart's controller.allow.
                  type: object
                  properties:
                    appArmorProfile:
                      description: AppArmorProfile defines a pod or container's AppArmor settings.
                      type: object
                      required:
                        - type
                      properties:
                        localhostProfile:
                          description: localhostProfile indicates a profile loaded on the node that should be used. The profile must be preconfigured on the node to work.
                          type: string
                        type:
                          description: 'type indicates which kind of AppArmor profile will be applied. Valid options are:   Localhost - a profile pre-loaded on the node.'
                          type: string
                    fsGroup:
                      description: 'A special supplemental group that applies to all containers in a pod. Some volume types allow the Kubelet to change the ownership of that volume to be owned by the pod:  1.'
                      type: integer
                      format: int64
                      minimum: 0
                    fsGroupChangePolicy:
                      description: fsGroupChangePolicy defines behavior of changing ownership and permission of the volume before being exposed inside Pod. This field will only apply to volume types which support fsGroup based ownership(and permissions).
                      type: string
                    runAsGroup:
                      description: The GID to run the entrypoint of the container process. Uses runtime default if unset.
                      type: integer
                      format: int64
                      minimum: 0
                    runAsNonRoot:
                      description: Indicates that the container must run as a non-root user. If true, the Kubelet will validate the image at runtime to ensure that it does not run as UID 0 (root) and fail to start the container if it does.
                      type: boolean
                    runAsUser:
                      description: The UID to run the entrypoint of the container process. Defaults to user specified in image metadata if unspecified.
                      type: integer
                      format: int64
                      minimum: 0
                    seLinuxChangePolicy:
                      description: seLinuxChangePolicy defines how the container's SELinux label is applied to all volumes used by the Pod. It has no effect on nodes that do not support SELinux or to volumes does not support SELinux.
                      type: string
                    seLinuxOptions:
                      description: SELinuxOptions are the labels to be applied to the container
                      type: object
                      properties:
                        level:
                          description: Level is SELinux level label that applies to the container.
                          type: string
                        role:
                          description: Role is a SELinux role label that applies to the container.
                          type: string
                        type:
                          description: Type is a SELinux type label that applies to the container.
                          type: string
                        user:
                          description: User is a SELinux user label that applies to the container.
                          type: string
                    seccompProfile:
                      description: SeccompProfile defines a pod/container's seccomp profile settings. Only one profile source may be set.
                      type: object
                      required:
                        - type
                      properties:
                        localhostProfile:
                          description: localhostProfile indicates a profile defined in a file on the node should be used. The profile must be preconfigured on the node to work.
                          type: string
                        type:
                          description: 'type indicates which kind of seccomp profile will be applied. Valid options are:  Localhost - a profile defined in a file on the node should be used.'
                          type: string
                    supplementalGroups:
                      description: A list of groups applied to the first process run in each container, in addition to the container's primary GID and fsGroup (if specified). If the SupplementalGroupsPolicy feature is enabled, the supplementalGroupsPolicy field determines whether these are in addition to or instead of any group memberships defined in the container image.
                      x-kubernetes-list-type: atomic
                      type: array
                      items:
                        type: integer
                        format: int64
                    supplementalGroupsPolicy:
                      description: Defines how supplemental groups of the first container processes are calculated. Valid values are "Merge" and "Strict".
                      type: string
                    sysctls:
                      description: Sysctls hold a list of namespaced sysctls used for the pod. Pods with unsupported sysctls (by the container runtime) might fail to launch.
                      x-kubernetes-list-type: atomic
                      type: array
                      items:
                        type: object
                        required:
                          - name
                          - value
                        properties:
                          name:
                            description: Name of a property to set
                            type: string
                          value:
                            description: Value of a property to set
                            type: string
                securityContext:
                  description: Fields that replace those of the default security context of all their containers. Privileges need the chart's controller.allow.
                  type: object
                  properties:
                    allowPrivilegeEscalation:
                      description: AllowPrivilegeEscalation controls whether a process can gain more privileges than its parent process. This bool directly controls if the no_new_privs flag will be set on the container process.
                      type: boolean
                    appArmorProfile:
                      description: AppArmorProfile defines a pod or container's AppArmor settings.
                      type: object
                      required:
                        - type
                      properties:
                        localhostProfile:
                          description: localhostProfile indicates a profile loaded on the node that should be used. The profile must be preconfigured on the node to work.
                          type: string
                        type:
                          description: 'type indicates which kind of AppArmor profile will be applied. Valid options are:   Localhost - a profile pre-loaded on the node.'
                          type: string
                    capabilities:
                      description: Adds and removes POSIX capabilities from running containers.
                      type: object
                      properties:
                        add:
                          description: Added capabilities
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: string
                        drop:
                          description: Removed capabilities
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: string
                    privileged:
                      description: Run container in privileged mode. Processes in privileged containers are essentially equivalent to root on the host.
                      type: boolean
                    procMount:
                      description: procMount denotes the type of proc mount to use for the containers. The default value is Default which uses the container runtime defaults for readonly paths and masked paths.
                      type: string
                    readOnlyRootFilesystem:
                      description: Whether this container has a read-only root filesystem. Default is false.
                      type: boolean
                    runAsGroup:
                      description: The GID to run the entrypoint of the container process. Uses runtime default if unset.
                      type: integer
                      format: int64
                      minimum: 0
                    runAsNonRoot:
                      description: Indicates that the container must run as a non-root user. If true, the Kubelet will validate the image at runtime to ensure that it does not run as UID 0 (root) and fail to start the container if it does.
                      type: boolean
                    runAsUser:
                      description: The UID to run the entrypoint of the container process. Defaults to user specified in image metadata if unspecified.
                      type: integer
                      format: int64
                      minimum: 0
                    seLinuxOptions:
                      description: SELinuxOptions are the labels to be applied to the container
                      type: object
                      properties:
                        level:
                          description: Level is SELinux level label that applies to the container.
                          type: string
                        role:
                          description: Role is a SELinux role label that applies to the container.
                          type: string
                        type:
                          description: Type is a SELinux type label that applies to the container.
                          type: string
                        user:
                          description: User is a SELinux user label that applies to the container.
                          type: string
                    seccompProfile:
                      description: SeccompProfile defines a pod/container's seccomp profile settings. Only one profile source may be set.
                      type: object
                      required:
                        - type
                      properties:
                        localhostProfile:
                          description: localhostProfile indicates a profile defined in a file on the node should be used. The profile must be preconfigured on the node to work.
                          type: string
                        type:
                          description: 'type indicates which kind of seccomp profile will be applied. Valid options are:  Localhost - a profile defined in a file on the node should be used.'
                          type: string
                clusterDomain:
                  description: The DNS domain of the Kubernetes cluster. By default, the controller detects it.
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                timings:
                  description: How fast members notice the loss of their leader. The timeout is a lower bound, which rises by itself on a slow network.
                  type: object
                  x-kubernetes-validations:
                    - rule: '(has(self.electionTimeoutMs) ? self.electionTimeoutMs : 400) >= 3 * (has(self.heartbeatMs) ? self.heartbeatMs : 80)'
                      message: electionTimeoutMs (default 400) must be at least three times heartbeatMs (default 80), so that a single lost message does not cause an election
                  properties:
                    heartbeatMs:
                      description: How often an idle leader sends a heartbeat, in milliseconds. The default is 80.
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 10000
                    electionTimeoutMs:
                      description: How long a follower waits for the leader before it tries to replace it, in milliseconds. A random delay of up to the same length is added. The default is 400. Must be at least three times heartbeatMs.
                      type: integer
                      format: int32
                      minimum: 50
                      maximum: 60000
                memory:
                  description: How the members use their memory.
                  type: object
                  properties:
                    processMib:
                      description: The memory that each member may use, in MiB. By default, the memory limit in resources, or all memory of the node if there is no limit.
                      type: integer
                      format: int32
                      minimum: 192
                      maximum: 1048576
                    historyMinutes:
                      description: How long old revisions of keys can be read, in minutes, unless memory is short. Watches need them to continue after an interruption. The default is 60.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10080
                logLevel:
                  description: The log level of the members.
                  type: string
                  enum:
                    - fatal
                    - error
                    - warn
                    - info
                    - debug
                    - trace
                    - silent
                  default: info
                holdStateVersion:
                  description: Keeps the data at this version after an update, so that you can still roll back to the previous release. Requests that are new in the release are refused until you remove this field. The members are restarted one at a time when it changes.
                  type: integer
                  format: int32
                  minimum: 1
                restartedAt:
                  description: Any text, such as the current time. When it changes, the members are restarted one at a time, the leader last.
                  type: string
                  maxLength: 256
                service:
                  description: The Service NAME, through which clients reach any ready member.
                  type: object
                  properties:
                    type:
                      description: LoadBalancer and NodePort serve clients outside Kubernetes. The NetworkPolicy then admits every address, unless networkPolicy.clients is set. The members' certificate gets the load balancer's address. The default is ClusterIP.
                      type: string
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                    annotations:
                      description: Annotations for the Service, such as the settings of a load balancer.
                      type: object
                      maxProperties: 64
                      additionalProperties:
                        type: string
                    loadBalancerClass:
                      description: The implementation of the load balancer, as in a Service.
                      type: string
                      minLength: 1
                      maxLength: 253
                    loadBalancerSourceRanges:
                      description: The networks that the load balancer admits, such as 10.0.0.0/8. By default, all.
                      x-kubernetes-list-type: atomic
                      type: array
                      maxItems: 64
                      items:
                        type: string
                        maxLength: 64
                networkPolicy:
                  description: Limits who may connect to the members, besides the members themselves, the controller and the chart's test. Needs a network plugin that enforces NetworkPolicies.
                  type: object
                  default:
                    enabled: true
                  properties:
                    enabled:
                      description: Whether to create a NetworkPolicy.
                      type: boolean
                      default: true
                    clients:
                      description: Clients that may connect, as NetworkPolicy peers. By default, every pod in the namespaces of security.access. An empty list allows no clients.
                      x-kubernetes-list-type: atomic
                      type: array
                      maxItems: 64
                      items:
                        type: object
                        properties:
                          ipBlock:
                            description: IPBlock describes a particular CIDR (Ex. "192.168.1.0/24","2001:db8::/64") that is allowed to the pods matched by a NetworkPolicySpec's podSelector. The except entry describes CIDRs that should not be included within this rule.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24" or "2001:db8::/64"
                                type: string
                              except:
                                description: except is a slice of CIDRs that should not be included within an IPBlock Valid examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected if they are outside the cidr range
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                          namespaceSelector:
                            description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchExpressions:
                                description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                      type: string
                                    values:
                                      description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                type: object
                                additionalProperties:
                                  type: string
                          podSelector:
                            description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchExpressions:
                                description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                      type: string
                                    values:
                                      description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                type: object
                                additionalProperties:
                                  type: string
                    monitoring:
                      description: Pods that may read metrics, as NetworkPolicy peers. By default, pods with the label app.kubernetes.io/name=prometheus in this namespace, in the controller's, and in the chart's metrics.namespaces. Metrics use the same port as clients, so these pods can connect as clients, too. An empty list allows none.
                      x-kubernetes-list-type: atomic
                      type: array
                      maxItems: 64
                      items:
                        type: object
                        properties:
                          ipBlock:
                            description: IPBlock describes a particular CIDR (Ex. "192.168.1.0/24","2001:db8::/64") that is allowed to the pods matched by a NetworkPolicySpec's podSelector. The except entry describes CIDRs that should not be included within this rule.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24" or "2001:db8::/64"
                                type: string
                              except:
                                description: except is a slice of CIDRs that should not be included within an IPBlock Valid examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected if they are outside the cidr range
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                          namespaceSelector:
                            description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchExpressions:
                                description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                      type: string
                                    values:
                                      description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                type: object
                                additionalProperties:
                                  type: string
                          podSelector:
                            description: A label selector is a label query over a set of resources. The result of matchLabels and matchExpressions are ANDed.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchExpressions:
                                description: matchExpressions is a list of label selector requirements. The requirements are ANDed.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: operator represents a key's relationship to a set of values. Valid operators are In, NotIn, Exists and DoesNotExist.
                                      type: string
                                    values:
                                      description: values is an array of string values. If the operator is In or NotIn, the values array must be non-empty.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                description: matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels map is equivalent to an element of matchExpressions, whose key field is "key", the operator is "In", and the values array contains only "value".
                                type: object
                                additionalProperties:
                                  type: string
                etcd:
                  description: Serves etcd's v3 API on port 2379, either to clients with a certificate or to clients with a password. The members restart one at a time when anything but the names of the clients changes.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.clients) != has(self.rootPasswordSecret)
                      message: etcd needs either clients or rootPasswordSecret
                    - rule: '!has(self.tls) || self.tls || has(self.rootPasswordSecret)'
                      message: etcd.tls can be false only with rootPasswordSecret, because certificates need TLS
                  properties:
                    clients:
                      description: Names of clients. Each gets the Secret NAME-etcd-CLIENT with tls.crt, tls.key and ca.crt, which the controller renews. Rules in security.access match the name as commonName.
                      x-kubernetes-list-type: set
                      type: array
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    rootPasswordSecret:
                      description: A Secret with the password of the user root, of at most 72 bytes. Clients then log in, and need no certificate. The port serves nobody until it has the password. A new password needs no restart.
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The name of the Secret, in this namespace.
                          type: string
                          minLength: 1
                          maxLength: 253
                        key:
                          description: The key with the password. By default, password.
                          type: string
                          maxLength: 253
                          pattern: ^[-._a-zA-Z0-9]+$
                    tls:
                      description: With false, passwords and data on this port are not encrypted, and the condition Secure is False. By default, true.
                      type: boolean
                security:
                  description: The permissions of clients, and the cluster's certificates and key.
                  type: object
                  properties:
                    access:
                      description: The access rules. They add up, and everything else is refused. By default, all ServiceAccounts of this namespace and all etcd.clients may read and write all keys. A rule with an unknown field or a null value grants nothing, and the condition Degraded names it.
                      x-kubernetes-list-type: atomic
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        x-kubernetes-validations:
                          - rule: has(self.commonName) != (has(self.serviceAccount) || has(self.__namespace__))
                            message: a rule needs either a commonName, or a serviceAccount or namespace
                          - rule: self.may != 'backup' || !has(self.prefix)
                            message: a rule for backups cannot have a prefix, because a backup has all keys
                        required:
                          - may
                        properties:
                          serviceAccount:
                            description: A ServiceAccount. Without it, the rule is for all of the namespace.
                            type: string
                            nullable: true
                            minLength: 1
                            maxLength: 253
                          namespace:
                            description: The namespace of the ServiceAccount. By default, this one.
                            type: string
                            nullable: true
                            maxLength: 63
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          commonName:
                            description: The name in a client certificate, such as one of etcd.clients.
                            type: string
                            nullable: true
                            minLength: 1
                            maxLength: 64
                          prefix:
                            description: The rule covers the keys that start with this text. By default, all keys.
                            type: string
                            nullable: true
                            maxLength: 1024
                          may:
                            description: The permission. write includes read, and backup allows a copy of all keys.
                            type: string
                            enum:
                              - read
                              - write
                              - backup
                          maxBytes:
                            description: The client cannot make the keys under the prefix larger than this. synod usage shows their size.
                            type: integer
                            format: int64
                            nullable: true
                            minimum: 0
                            maximum: 9007199254740991
                          maxLeases:
                            description: The most leases that each client of the rule may have.
                            type: integer
                            format: int32
                            nullable: true
                            minimum: 0
                            maximum: 2147483647
                          maxWatches:
                            description: The most watches that each client of the rule may have on one member.
                            type: integer
                            format: int32
                            nullable: true
                            minimum: 0
                            maximum: 2147483647
                    clients:
                      description: With Require, clients need TLS and credentials. With Accept, clients without them may read and write all keys. The default is Require. The members restart one at a time when it changes.
                      type: string
                      enum:
                        - Accept
                        - Require
                    tlsSecret:
                      description: A Secret with tls.crt, tls.key and ca.crt for the members, such as cert-manager writes. The certificate needs the name NAME.NAMESPACE.svc. By default, the cluster's own CA issues one.
                      type: string
                      minLength: 1
                      maxLength: 253
                    caRotatedAt:
                      description: Any text, such as the current time. When it changes, the controller publishes a new CA. Certificates come from it a day later, and the old CA is dropped after 30 days.
                      type: string
                      maxLength: 256
                    keyRotatedAt:
                      description: Any text, such as the current time. When it changes, the key is replaced without an interruption.
                      type: string
                      maxLength: 256
                    allowedHosts:
                      description: Host names by which clients may call the members, for example through an Ingress. IP addresses, localhost and the names of the Services and pods are always allowed.
                      x-kubernetes-list-type: atomic
                      type: array
                      maxItems: 64
                      items:
                        type: string
                        maxLength: 253
                        pattern: ^(\*|[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*)$
                backup:
                  description: Continuous backup. The Deployment NAME-backup copies each write to an archive, and the condition BackedUp says whether it keeps up.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.claimName) != has(self.s3)
                      message: backup needs either claimName or s3
                  properties:
                    s3:
                      description: An S3 bucket for backups. Create it first. Each cluster uses the directory PREFIX/NAMESPACE/NAME.
                      type: object
                      required:
                        - bucket
                      properties:
                        bucket:
                          description: The name of the bucket.
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9._-]+$
                        prefix:
                          description: A directory in the bucket. Give each Kubernetes cluster that shares the bucket its own.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: '!self.split(''/'').exists(part, part == ''..'')'
                              message: s3.prefix must not have .. in it
                        endpoint:
                          description: The URL of the server. By default, Amazon S3.
                          type: string
                          maxLength: 512
                          pattern: ^https?://[^@]+$
                        region:
                          description: The region of the bucket. By default, that of the pod's AWS settings, or else us-east-1.
                          type: string
                          minLength: 1
                          maxLength: 64
                        credentialsSecret:
                          description: A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. By default, the cloud identity of the ServiceAccount NAME-backup.
                          type: string
                          minLength: 1
                          maxLength: 253
                        caConfigMap:
                          description: A ConfigMap with the key ca.crt, for a server with a private CA.
                          type: string
                          minLength: 1
                          maxLength: 253
                    claimName:
                      description: A PersistentVolumeClaim in this namespace for the archive. Create it first. Clusters can share it. synod never deletes it, but it is deleted with the namespace.
                      type: string
                      minLength: 1
                      maxLength: 253
                    retention:
                      description: The period that stays restorable, in hours or days, such as 36h. By default, the archive keeps the one that it has, and at least 7d.
                      type: string
                      pattern: ^[1-9][0-9]{0,3}[hd]$
                restoreFrom:
                  description: The archive or backup that a new cluster starts from. It never replaces a cluster that has started. The condition Restored says what was restored, or why nothing was.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.claimName) != has(self.s3)
                      message: restoreFrom needs either claimName or s3
                    - rule: '!has(self.revision) || !has(self.time)'
                      message: restoreFrom can have a revision or a time, not both
                    - rule: '!has(self.path) || !self.path.endsWith(''.db'') || !(has(self.revision) || has(self.time) || has(self.cluster))'
                      message: an etcd snapshot has only one state, so restoreFrom cannot have a revision, a time or a cluster
                  properties:
                    s3:
                      description: An S3 bucket for backups. Create it first. Each cluster uses the directory PREFIX/NAMESPACE/NAME.
                      type: object
                      required:
                        - bucket
                      properties:
                        bucket:
                          description: The name of the bucket.
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9._-]+$
                        prefix:
                          description: A directory in the bucket. Give each Kubernetes cluster that shares the bucket its own.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: '!self.split(''/'').exists(part, part == ''..'')'
                              message: s3.prefix must not have .. in it
                        endpoint:
                          description: The URL of the server. By default, Amazon S3.
                          type: string
                          maxLength: 512
                          pattern: ^https?://[^@]+$
                        region:
                          description: The region of the bucket. By default, that of the pod's AWS settings, or else us-east-1.
                          type: string
                          minLength: 1
                          maxLength: 64
                        credentialsSecret:
                          description: A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. By default, the cloud identity of the ServiceAccount NAME-backup.
                          type: string
                          minLength: 1
                          maxLength: 253
                        caConfigMap:
                          description: A ConfigMap with the key ca.crt, for a server with a private CA.
                          type: string
                          minLength: 1
                          maxLength: 253
                    claimName:
                      description: The PersistentVolumeClaim with the archive or backup.
                      type: string
                      minLength: 1
                      maxLength: 253
                    path:
                      description: An archive, a backup, or an etcd snapshot whose name ends with .db. The path starts at the root of the volume, or at s3.prefix. By default, the directory in which spec.backup keeps this cluster's archive.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: '!self.startsWith(''/'') && !self.split(''/'').exists(part, part == ''..'')'
                          message: restoreFrom.path must be relative to the volume, without .. in it
                    revision:
                      description: The revision to restore. By default, the last one in the archive.
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 9007199254740991
                    time:
                      description: Restores the state at this time by the leader's clock, such as 2030-01-31T12:00:00Z.
                      type: string
                      format: date-time
                    cluster:
                      description: The id of the cluster to restore, if the archive has several. synod backup list shows them.
                      type: string
                      pattern: ^[0-9a-f]{32}([.][1-9][0-9]{0,5})?$
                    allowEmpty:
                      description: Starts an empty cluster if the archive is empty, so that one manifest serves for the first start and for recovery. An archive that cannot be read never counts as empty. By default, false.
                      type: boolean
            status:
              description: The state of the cluster, as last seen by the controller.
              type: object
              default:
                conditions:
                  - type: Ready
                    status: Unknown
                    reason: NoController
                    message: 'No controller has seen this PaxosCluster yet. If that lasts, look at the controller''s pod: "kubectl get pods -l app.kubernetes.io/component=controller". ErrImagePull or ImagePullBackOff means that the node lacks the image: run "kind load docker-image IMAGE" or "minikube image load IMAGE". If there is no such pod, "kubectl get events" says why, or no controller manages this namespace. Then install the chart here, or with controller.clusterWide=true.'
                    lastTransitionTime: '1970-01-01T00:00:00Z'
              properties:
                observedGeneration:
                  description: The generation of the spec that this status describes.
                  type: integer
                  format: int64
                controllerNamespace:
                  description: The namespace with the Lease of the controller that wrote this status.
                  type: string
                replicas:
                  description: The number of pods.
                  type: integer
                  format: int32
                readyReplicas:
                  description: The number of ready voters, which have caught up and are connected to a quorum.
                  type: integer
                  format: int32
                ready:
                  description: Ready and desired members, such as 2/3.
                  type: string
                selector:
                  description: The label selector of the members' pods.
                  type: string
                clusterId:
                  description: The id of the Paxos cluster, once it is bootstrapped. It stays the same for as long as any of its volumes exists.
                  type: string
                leader:
                  description: The current leader. Can be out of date; the ConfigMap NAME-leader is updated sooner.
                  type: string
                ballot:
                  description: The leader's ballot, such as 7.4821.
                  type: string
                restoredAccess:
                  description: The access rules of the backup, or of the earlier PaxosCluster, whose data the cluster has. They apply while spec.security.access is not set.
                  x-kubernetes-list-type: atomic
                  type: array
                  maxItems: 1024
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    x-kubernetes-validations:
                      - rule: has(self.commonName) != (has(self.serviceAccount) || has(self.__namespace__))
                        message: a rule needs either a commonName, or a serviceAccount or namespace
                      - rule: self.may != 'backup' || !has(self.prefix)
                        message: a rule for backups cannot have a prefix, because a backup has all keys
                    required:
                      - may
                    properties:
                      serviceAccount:
                        description: A ServiceAccount. Without it, the rule is for all of the namespace.
                        type: string
                        nullable: true
                        minLength: 1
                        maxLength: 253
                      namespace:
                        description: The namespace of the ServiceAccount. By default, this one.
                        type: string
                        nullable: true
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      commonName:
                        description: The name in a client certificate, such as one of etcd.clients.
                        type: string
                        nullable: true
                        minLength: 1
                        maxLength: 64
                      prefix:
                        description: The rule covers the keys that start with this text. By default, all keys.
                        type: string
                        nullable: true
                        maxLength: 1024
                      may:
                        description: The permission. write includes read, and backup allows a copy of all keys.
                        type: string
                        enum:
                          - read
                          - write
                          - backup
                      maxBytes:
                        description: The client cannot make the keys under the prefix larger than this. synod usage shows their size.
                        type: integer
                        format: int64
                        nullable: true
                        minimum: 0
                        maximum: 9007199254740991
                      maxLeases:
                        description: The most leases that each client of the rule may have.
                        type: integer
                        format: int32
                        nullable: true
                        minimum: 0
                        maximum: 2147483647
                      maxWatches:
                        description: The most watches that each client of the rule may have on one member.
                        type: integer
                        format: int32
                        nullable: true
                        minimum: 0
                        maximum: 2147483647
                origin:
                  description: How the cluster began.
                  type: object
                  required:
                    - how
                    - at
                    - revision
                  properties:
                    how:
                      description: The way in which it began.
                      type: string
                      enum:
                        - bootstrapped
                        - restored
                        - imported
                        - recovered
                    at:
                      description: When it began.
                      type: string
                    revision:
                      description: The revision that the restore, import or recovery chose. 0 for a cluster that began empty.
                      type: integer
                      format: int64
                    cluster:
                      description: The id of the cluster that had this revision.
                      type: string
                restoredFrom:
                  description: The place and the point that spec.restoreFrom named at the last restore.
                  type: string
                keyRotatedAt:
                  description: The last value of spec.security.keyRotatedAt for which the key was rotated.
                  type: string
                members:
                  description: The members in the current Paxos configuration.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - id
                  type: array
                  items:
                    type: object
                    required:
                      - name
                      - id
                      - role
                      - caughtUp
                    properties:
                      name:
                        description: The member's pod.
                        type: string
                      id:
                        description: The member id, which belongs to the data on its volume. With an empty volume, the pod becomes a new member with a new id.
                        type: string
                      role:
                        description: A voter counts towards the quorum. A learner is still copying the data.
                        type: string
                        enum:
                          - voter
                          - learner
                      caughtUp:
                        description: Whether the member is up to date with the leader, except for the latest changes.
                        type: boolean
                      node:
                        description: The node on which the member runs, or last ran.
                        type: string
                      downSince:
                        description: Since when the leader has missed the member. Absent while the member is live.
                        type: string
                conditions:
                  description: Ready, Quorate, Reconciling or Stalled, Degraded, Secure and Spread. spec.backup adds BackedUp, and spec.restoreFrom adds Restored.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        description: Ready, Quorate, Reconciling, Stalled, Degraded, Secure, Spread, BackedUp or Restored.
                        type: string
                      status:
                        description: Whether the condition holds.
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                      reason:
                        description: The reason for the status, in CamelCase.
                        type: string
                      message:
                        description: What is happening or wrong, and the next step.
                        type: string
                      observedGeneration:
                        description: The generation of the spec that the condition describes.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
