# Generated from src/controller/resource by `npm run k8s`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: paxosclusters.synod.dev
  labels:
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
    app.kubernetes.io/version: 0.1.0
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
            - rule: '!has(self.spec.backup) || self.metadata.name.size() <= 45'
              message: with spec.backup, the name must have at most 45 characters, because the name of the CronJob contains it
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
                      description: The size of each volume, such as 1Gi, and at least 64Mi. A member needs 56Mi plus twice the size of the data. The size can be increased if the storage class allows volume expansion. It can be reduced only while Degraded has the reason VolumesCannotGrow.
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
                      description: Whether to keep or delete the volumes when the PaxosCluster is deleted. A new PaxosCluster of the same name uses kept volumes again, with their data.
                      type: string
                      enum:
                        - Retain
                        - Delete
                      default: Retain
                resources:
                  description: CPU and memory for each member. All data is kept in memory, so provide twice the size of the data plus 150Mi. The member with the least memory decides how much the cluster can hold. Without a request or a limit for them, a member requests 100m of CPU and 256Mi of memory.
                  type: object
                  properties:
                    limits:
                      description: The most that a member may use.
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    requests:
                      description: What each member is guaranteed.
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    claims:
                      description: Resource claims that the members use.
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
                            description: The name of one of the pod's resource claims.
                            type: string
                          request:
                            description: The name of one of the claim's requests.
                            type: string
                pause:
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
                      description: Rules for the nodes that members run on.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          description: Nodes must match one of these terms.
                          type: object
                          x-kubernetes-map-type: atomic
                          required:
                            - nodeSelectorTerms
                          properties:
                            nodeSelectorTerms:
                              description: Terms, of which one must match.
                              x-kubernetes-list-type: atomic
                              type: array
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: Conditions for the node's labels.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label or field.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                          type: string
                                        values:
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchFields:
                                    description: Conditions for the node's fields.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label or field.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                          type: string
                                        values:
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                        preferredDuringSchedulingIgnoredDuringExecution:
                          description: Preferences by weight.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - weight
                              - preference
                            properties:
                              weight:
                                description: The weight of this rule.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                              preference:
                                description: The preferred location.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    description: Conditions for the node's labels.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label or field.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                          type: string
                                        values:
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                                  matchFields:
                                    description: Conditions for the node's fields.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label or field.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                          type: string
                                        values:
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                    podAffinity:
                      description: Pods that members run close to.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          description: Rules that must all be met.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - topologyKey
                            properties:
                              labelSelector:
                                description: Selects the pods.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels:
                                    description: Labels that must have exactly these values.
                                    type: object
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists or DoesNotExist.
                                          type: string
                                        values:
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                              namespaceSelector:
                                description: Selects the pods' namespaces by label.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels:
                                    description: Labels that must have exactly these values.
                                    type: object
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists or DoesNotExist.
                                          type: string
                                        values:
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                              namespaces:
                                description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              topologyKey:
                                description: The node label that defines a location, such as kubernetes.io/hostname.
                                type: string
                              matchLabelKeys:
                                description: Labels that the pods must share with the new pod.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              mismatchLabelKeys:
                                description: Labels whose value must differ from that of the new pod.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                        preferredDuringSchedulingIgnoredDuringExecution:
                          description: Preferences by weight.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - weight
                              - podAffinityTerm
                            properties:
                              weight:
                                description: The weight of this rule.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                              podAffinityTerm:
                                description: The preferred location.
                                type: object
                                required:
                                  - topologyKey
                                properties:
                                  labelSelector:
                                    description: Selects the pods.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchLabels:
                                        description: Labels that must have exactly these values.
                                        type: object
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: The label.
                                              type: string
                                            operator:
                                              description: In, NotIn, Exists or DoesNotExist.
                                              type: string
                                            values:
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                  namespaceSelector:
                                    description: Selects the pods' namespaces by label.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchLabels:
                                        description: Labels that must have exactly these values.
                                        type: object
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: The label.
                                              type: string
                                            operator:
                                              description: In, NotIn, Exists or DoesNotExist.
                                              type: string
                                            values:
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                  namespaces:
                                    description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    description: The node label that defines a location, such as kubernetes.io/hostname.
                                    type: string
                                  matchLabelKeys:
                                    description: Labels that the pods must share with the new pod.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    description: Labels whose value must differ from that of the new pod.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                    podAntiAffinity:
                      description: Pods that members stay away from.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          description: Rules that must all be met.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - topologyKey
                            properties:
                              labelSelector:
                                description: Selects the pods.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels:
                                    description: Labels that must have exactly these values.
                                    type: object
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists or DoesNotExist.
                                          type: string
                                        values:
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                              namespaceSelector:
                                description: Selects the pods' namespaces by label.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels:
                                    description: Labels that must have exactly these values.
                                    type: object
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          description: The label.
                                          type: string
                                        operator:
                                          description: In, NotIn, Exists or DoesNotExist.
                                          type: string
                                        values:
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          type: array
                                          items:
                                            type: string
                              namespaces:
                                description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              topologyKey:
                                description: The node label that defines a location, such as kubernetes.io/hostname.
                                type: string
                              matchLabelKeys:
                                description: Labels that the pods must share with the new pod.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                              mismatchLabelKeys:
                                description: Labels whose value must differ from that of the new pod.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                        preferredDuringSchedulingIgnoredDuringExecution:
                          description: Preferences by weight.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: object
                            required:
                              - weight
                              - podAffinityTerm
                            properties:
                              weight:
                                description: The weight of this rule.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                              podAffinityTerm:
                                description: The preferred location.
                                type: object
                                required:
                                  - topologyKey
                                properties:
                                  labelSelector:
                                    description: Selects the pods.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchLabels:
                                        description: Labels that must have exactly these values.
                                        type: object
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: The label.
                                              type: string
                                            operator:
                                              description: In, NotIn, Exists or DoesNotExist.
                                              type: string
                                            values:
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                  namespaceSelector:
                                    description: Selects the pods' namespaces by label.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchLabels:
                                        description: Labels that must have exactly these values.
                                        type: object
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        type: array
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              description: The label.
                                              type: string
                                            operator:
                                              description: In, NotIn, Exists or DoesNotExist.
                                              type: string
                                            values:
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              type: array
                                              items:
                                                type: string
                                  namespaces:
                                    description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    description: The node label that defines a location, such as kubernetes.io/hostname.
                                    type: string
                                  matchLabelKeys:
                                    description: Labels that the pods must share with the new pod.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    description: Labels whose value must differ from that of the new pod.
                                    x-kubernetes-list-type: atomic
                                    type: array
                                    items:
                                      type: string
                tolerations:
                  description: Node taints that the members tolerate, as in a pod.
                  x-kubernetes-list-type: atomic
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    properties:
                      key:
                        description: The key of the taint. Leave it empty with the operator Exists to match all taints.
                        type: string
                      operator:
                        description: Exists or Equal.
                        type: string
                      value:
                        description: The value of the taint.
                        type: string
                      effect:
                        description: NoSchedule, PreferNoSchedule or NoExecute. Leave it empty to match all effects.
                        type: string
                      tolerationSeconds:
                        description: How long to tolerate a NoExecute taint. The default is forever.
                        type: integer
                        format: int64
                nodeSelector:
                  description: Labels that a node must have to run a member, besides kubernetes.io/os=linux.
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
                      maxSkew:
                        description: The largest allowed difference in the number of members between two locations.
                        type: integer
                        format: int32
                        minimum: 1
                      topologyKey:
                        description: The node label that defines a location, such as topology.kubernetes.io/zone.
                        type: string
                      whenUnsatisfiable:
                        description: DoNotSchedule or ScheduleAnyway.
                        type: string
                      minDomains:
                        description: The minimum number of locations.
                        type: integer
                        format: int32
                        minimum: 1
                      nodeAffinityPolicy:
                        description: Honor or Ignore.
                        type: string
                      nodeTaintsPolicy:
                        description: Honor or Ignore.
                        type: string
                      matchLabelKeys:
                        description: Pod labels. Only pods with the same values are counted.
                        x-kubernetes-list-type: atomic
                        type: array
                        items:
                          type: string
                      labelSelector:
                        description: Selects the pods to count. By default, the members of this cluster.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          matchLabels:
                            description: Labels that must have exactly these values.
                            type: object
                            additionalProperties:
                              type: string
                          matchExpressions:
                            description: Additional conditions, which must all be met.
                            x-kubernetes-list-type: atomic
                            type: array
                            items:
                              type: object
                              required:
                                - key
                                - operator
                              properties:
                                key:
                                  description: The label.
                                  type: string
                                operator:
                                  description: In, NotIn, Exists or DoesNotExist.
                                  type: string
                                values:
                                  description: The values for In and NotIn.
                                  x-kubernetes-list-type: atomic
                                  type: array
                                  items:
                                    type: string
                priorityClassName:
                  description: The priority class of the members.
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
                  description: Additional environment variables for the members, as in a container.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  maxItems: 64
                  x-kubernetes-validations:
                    - rule: self.all(one, !(one.name in ['POD_NAME', 'SYNOD_KEY_FOLDER', 'SYNOD_HOLD_STATE_VERSION', 'SYNOD_ALLOW_HOST']))
                      message: 'extraEnv must not contain POD_NAME, SYNOD_KEY_FOLDER, SYNOD_HOLD_STATE_VERSION or SYNOD_ALLOW_HOST: the controller sets them from other fields'
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: The name of the variable.
                        type: string
                        maxLength: 253
                      value:
                        description: Its value. $(NAME) stands for the value of an earlier variable.
                        type: string
                      valueFrom:
                        description: Where the value comes from, instead of value.
                        type: object
                        properties:
                          configMapKeyRef:
                            description: An entry of a ConfigMap in this namespace.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - key
                            properties:
                              name:
                                description: The name of the ConfigMap.
                                type: string
                              key:
                                description: The name of the entry.
                                type: string
                              optional:
                                description: Whether the member may start without it.
                                type: boolean
                          secretKeyRef:
                            description: An entry of a Secret in this namespace.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - key
                            properties:
                              name:
                                description: The name of the Secret.
                                type: string
                              key:
                                description: The name of the entry.
                                type: string
                              optional:
                                description: Whether the member may start without it.
                                type: boolean
                          fieldRef:
                            description: A field of the pod.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - fieldPath
                            properties:
                              apiVersion:
                                description: The API version of the path. The default is v1.
                                type: string
                              fieldPath:
                                description: The path of the field, such as status.hostIP.
                                type: string
                          resourceFieldRef:
                            description: A limit or request of the container.
                            type: object
                            x-kubernetes-map-type: atomic
                            required:
                              - resource
                            properties:
                              containerName:
                                description: The name of the container.
                                type: string
                              resource:
                                description: The resource, such as limits.memory.
                                type: string
                              divisor:
                                description: The unit of the value, such as 1Mi.
                                x-kubernetes-int-or-string: true
                                anyOf:
                                  - type: integer
                                  - type: string
                extraEnvFrom:
                  description: ConfigMaps and Secrets whose entries become environment variables of the members, as in a container.
                  x-kubernetes-list-type: atomic
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    properties:
                      prefix:
                        description: A prefix for each name.
                        type: string
                      configMapRef:
                        description: A ConfigMap in this namespace.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          name:
                            description: The name of the ConfigMap.
                            type: string
                          optional:
                            description: Whether the member may start without it.
                            type: boolean
                      secretRef:
                        description: A Secret in this namespace.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          name:
                            description: The name of the Secret.
                            type: string
                          optional:
                            description: Whether the member may start without it.
                            type: boolean
                extraVolumes:
                  description: Additional volumes for the members' pods, as in a pod. The condition Degraded reports it if Kubernetes refuses one. Types that reach outside the namespace, such as hostPath, need the chart's controller.allow.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  type: array
                  maxItems: 32
                  x-kubernetes-validations:
                    - rule: self.all(one, !(one.name in ['data', 'key']))
                      message: 'extraVolumes must not be named data or key: the members have volumes of these names'
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required:
                      - name
                    properties:
                      name:
                        description: The name that extraVolumeMounts refer to.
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
                      - name
                      - mountPath
                    properties:
                      name:
                        description: The name of the volume.
                        type: string
                      mountPath:
                        description: The path in the container.
                        type: string
                        maxLength: 1024
                      subPath:
                        description: The path inside the volume. The default is its root.
                        type: string
                      subPathExpr:
                        description: The same, with $(NAME) for the value of an environment variable.
                        type: string
                      readOnly:
                        description: Whether the member may only read it.
                        type: boolean
                      recursiveReadOnly:
                        description: Disabled, IfPossible or Enabled.
                        type: string
                      mountPropagation:
                        description: None, HostToContainer or Bidirectional.
                        type: string
                podSecurityContext:
                  description: Fields that replace those of the default security context of the members' pods. Privileges need the chart's controller.allow.
                  type: object
                  properties:
                    runAsUser:
                      description: The user id.
                      type: integer
                      format: int64
                      minimum: 0
                    runAsGroup:
                      description: The group id.
                      type: integer
                      format: int64
                      minimum: 0
                    runAsNonRoot:
                      description: Whether to refuse to run as root.
                      type: boolean
                    seccompProfile:
                      description: The seccomp profile.
                      type: object
                      required:
                        - type
                      properties:
                        type:
                          description: RuntimeDefault, Localhost or Unconfined.
                          type: string
                        localhostProfile:
                          description: The profile on the node for the type Localhost.
                          type: string
                    appArmorProfile:
                      description: The AppArmor profile.
                      type: object
                      required:
                        - type
                      properties:
                        type:
                          description: RuntimeDefault, Localhost or Unconfined.
                          type: string
                        localhostProfile:
                          description: The profile on the node for the type Localhost.
                          type: string
                    seLinuxOptions:
                      description: The SELinux context.
                      type: object
                      properties:
                        user:
                          description: The SELinux user.
                          type: string
                        role:
                          description: The SELinux role.
                          type: string
                        type:
                          description: The SELinux type.
                          type: string
                        level:
                          description: The SELinux level.
                          type: string
                    fsGroup:
                      description: The group that owns the files on the volumes.
                      type: integer
                      format: int64
                      minimum: 0
                    fsGroupChangePolicy:
                      description: OnRootMismatch or Always.
                      type: string
                    supplementalGroups:
                      description: Additional group ids.
                      x-kubernetes-list-type: atomic
                      type: array
                      items:
                        type: integer
                        format: int64
                    supplementalGroupsPolicy:
                      description: Merge or Strict.
                      type: string
                    seLinuxChangePolicy:
                      description: MountOption or Recursive.
                      type: string
                    sysctls:
                      description: Kernel parameters.
                      x-kubernetes-list-type: atomic
                      type: array
                      items:
                        type: object
                        required:
                          - name
                          - value
                        properties:
                          name:
                            description: The name of the parameter.
                            type: string
                          value:
                            description: Its value.
                            type: string
                securityContext:
                  description: Fields that replace those of the default security context of the members' container. Privileges need the chart's controller.allow.
                  type: object
                  properties:
                    runAsUser:
                      description: The user id.
                      type: integer
                      format: int64
                      minimum: 0
                    runAsGroup:
                      description: The group id.
                      type: integer
                      format: int64
                      minimum: 0
                    runAsNonRoot:
                      description: Whether to refuse to run as root.
                      type: boolean
                    seccompProfile:
                      description: The seccomp profile.
                      type: object
                      required:
                        - type
                      properties:
                        type:
                          description: RuntimeDefault, Localhost or Unconfined.
                          type: string
                        localhostProfile:
                          description: The profile on the node for the type Localhost.
                          type: string
                    appArmorProfile:
                      description: The AppArmor profile.
                      type: object
                      required:
                        - type
                      properties:
                        type:
                          description: RuntimeDefault, Localhost or Unconfined.
                          type: string
                        localhostProfile:
                          description: The profile on the node for the type Localhost.
                          type: string
                    seLinuxOptions:
                      description: The SELinux context.
                      type: object
                      properties:
                        user:
                          description: The SELinux user.
                          type: string
                        role:
                          description: The SELinux role.
                          type: string
                        type:
                          description: The SELinux type.
                          type: string
                        level:
                          description: The SELinux level.
                          type: string
                    allowPrivilegeEscalation:
                      description: Whether processes may gain more privileges than their parent.
                      type: boolean
                    privileged:
                      description: Whether the container runs in privileged mode.
                      type: boolean
                    readOnlyRootFilesystem:
                      description: Whether the image's files cannot be changed.
                      type: boolean
                    procMount:
                      description: Default or Unmasked.
                      type: string
                    capabilities:
                      description: Linux capabilities.
                      type: object
                      properties:
                        add:
                          description: Capabilities to add.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
                            type: string
                        drop:
                          description: Capabilities to drop.
                          x-kubernetes-list-type: atomic
                          type: array
                          items:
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
                      description: How long old revisions of keys can be read, in minutes, unless memory is short. Watches need them to continue after an interruption. The default is 10.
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
                          podSelector:
                            description: Selects pods, in the cluster's namespace unless namespaceSelector is set.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                description: Labels that must have exactly these values.
                                type: object
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                    operator:
                                      description: In, NotIn, Exists or DoesNotExist.
                                      type: string
                                    values:
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                          namespaceSelector:
                            description: Selects namespaces.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                description: Labels that must have exactly these values.
                                type: object
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                    operator:
                                      description: In, NotIn, Exists or DoesNotExist.
                                      type: string
                                    values:
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                          ipBlock:
                            description: A range of IP addresses outside the Kubernetes cluster.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: The range, such as 192.0.2.0/24.
                                type: string
                              except:
                                description: Parts of the range to exclude.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: string
                    monitoring:
                      description: Pods that may read metrics, as NetworkPolicy peers. By default, pods with the label app.kubernetes.io/name=prometheus in this namespace, in the controller's, and in the chart's metrics.namespaces. Metrics use the same port as clients, so these pods can connect as clients, too. An empty list allows none.
                      x-kubernetes-list-type: atomic
                      type: array
                      maxItems: 64
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Selects pods, in the cluster's namespace unless namespaceSelector is set.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                description: Labels that must have exactly these values.
                                type: object
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                    operator:
                                      description: In, NotIn, Exists or DoesNotExist.
                                      type: string
                                    values:
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                          namespaceSelector:
                            description: Selects namespaces.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                description: Labels that must have exactly these values.
                                type: object
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                    operator:
                                      description: In, NotIn, Exists or DoesNotExist.
                                      type: string
                                    values:
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      type: array
                                      items:
                                        type: string
                          ipBlock:
                            description: A range of IP addresses outside the Kubernetes cluster.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: The range, such as 192.0.2.0/24.
                                type: string
                              except:
                                description: Parts of the range to exclude.
                                x-kubernetes-list-type: atomic
                                type: array
                                items:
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
                  description: The rights of clients, and the cluster's certificates and key.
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
                            description: The right. write includes read, and backup allows a copy of all keys.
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
                      description: With Require, clients need TLS and an identity. With Accept, clients without them may read and write all keys. The default is Require. The members restart one at a time when it changes.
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
                  description: Backups on a schedule. A CronJob saves them, and the condition BackedUp says whether the last one succeeded.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.claimName) != has(self.s3)
                      message: backup needs either claimName or s3
                  required:
                    - schedule
                  properties:
                    s3:
                      description: An S3 bucket for backups. Create it first. Each cluster uses the folder PREFIX/NAMESPACE/NAME.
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
                          description: A folder in the bucket. Give each Kubernetes cluster that shares the bucket its own.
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
                          description: The region of the bucket. By default, us-east-1.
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
                    schedule:
                      description: When to save backups, in the format of a CronJob, such as "0 * * * *" for every hour.
                      type: string
                      minLength: 1
                      maxLength: 128
                    timeZone:
                      description: The time zone of the schedule, such as Europe/Berlin. By default, that of the control plane, usually UTC.
                      type: string
                      minLength: 1
                      maxLength: 64
                    claimName:
                      description: A PersistentVolumeClaim in this namespace for the backups. Create it first. It is never deleted. Clusters can share it.
                      type: string
                      minLength: 1
                      maxLength: 253
                    keep:
                      description: How many backups to keep. The volume needs room for one more.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                      default: 24
                    maxAgeHours:
                      description: The alert SynodBackupTooOld fires when the last good backup is older than this. By default, 25.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                restoreFrom:
                  description: The backup that a new cluster starts from. It has no effect once the cluster has started, and it never changes volumes that have data.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.claimName) != has(self.s3)
                      message: restoreFrom needs either claimName or s3
                  properties:
                    s3:
                      description: An S3 bucket for backups. Create it first. Each cluster uses the folder PREFIX/NAMESPACE/NAME.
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
                          description: A folder in the bucket. Give each Kubernetes cluster that shares the bucket its own.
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
                          description: The region of the bucket. By default, us-east-1.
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
                      description: The PersistentVolumeClaim with the backup.
                      type: string
                      minLength: 1
                      maxLength: 253
                    path:
                      description: A backup, a folder to restore its newest backup, or an etcd snapshot whose name ends with .db. The path starts at the root of the volume, or at s3.prefix. By default, the folder where spec.backup saves this cluster's backups.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: '!self.startsWith(''/'') && !self.split(''/'').exists(part, part == ''..'')'
                          message: restoreFrom.path must be relative to the volume, without .. in it
            status:
              description: The state of the cluster, as last seen by the controller.
              type: object
              default:
                conditions:
                  - type: Ready
                    status: Unknown
                    reason: NoController
                    message: No controller has seen this PaxosCluster yet. If this does not change within seconds, none manages this namespace. Install the chart here, or with controller.clusterWide=true.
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
                  description: The leader's ballot, such as 7.demo-2.
                  type: string
                restoredAccess:
                  description: The access rules of the backup that the cluster started from. They apply while spec.security.access is not set.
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
                        description: The right. write includes read, and backup allows a copy of all keys.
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
                lastBackupAt:
                  description: When the last scheduled backup succeeded.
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
                        description: Since when the leader has missed the member. Absent while the member works.
                        type: string
                conditions:
                  description: Ready, Quorate, Progressing, Degraded, Secure and Spread, and BackedUp if there is a schedule for backups.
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
                        description: Ready, Quorate, Progressing, Degraded, Secure, Spread or BackedUp.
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
