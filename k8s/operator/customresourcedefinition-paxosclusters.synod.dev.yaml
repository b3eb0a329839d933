# Generated from the chart by `npm run k8s`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: paxosclusters.synod.dev
  labels:
    app.kubernetes.io/name: synod
    app.kubernetes.io/part-of: synod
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
          type: object
          description: A cluster of members that replicate a key-value store with Paxos.
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 52 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              reason: FieldValueInvalid
              message: the name must have at most 52 lower-case letters, digits and dashes, start with a letter and end with a letter or digit, because pods, Services and labels contain it
            - rule: '!self.metadata.name.endsWith(''-members'') && !self.metadata.name.endsWith(''-leader'')'
              reason: FieldValueInvalid
              message: the name must not end with -members or -leader, because it could collide with the Service of another cluster
            - rule: '!has(self.spec.backup) || self.metadata.name.size() <= 45'
              reason: FieldValueInvalid
              message: with spec.backup, the name must have at most 45 characters, because the name of the CronJob contains it
          properties:
            apiVersion:
              type: string
              description: synod.dev/v1alpha1
            kind:
              type: string
              description: PaxosCluster
            metadata:
              type: object
            spec:
              type: object
              description: The desired state of the cluster. The controller brings the cluster to this state, one safe step at a time.
              required:
                - image
              properties:
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 9
                  default: 3
                  description: 'The number of members. The cluster serves requests while more than half of them are up: 3 members tolerate the loss of one, and 5 the loss of two. An even number tolerates no more failures than the odd number below it.'
                image:
                  type: string
                  minLength: 1
                  maxLength: 512
                  pattern: ^\S+$
                  description: The image of the members. When it changes, the members are updated one at a time, the leader last.
                imagePullPolicy:
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  default: IfNotPresent
                  description: When to pull the image.
                imagePullSecrets:
                  type: array
                  description: Secrets in this namespace with credentials for pulling the image.
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        description: The name of the Secret.
                storage:
                  type: object
                  default: {}
                  description: The members' volumes, one for each.
                  properties:
                    size:
                      type: string
                      maxLength: 32
                      default: 1Gi
                      description: The size of each volume, such as 1Gi, and at least 64Mi. A member needs 56Mi plus twice the size of the data. The size can be increased if the storage class allows volume expansion, but never reduced.
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('64Mi')) >= 0
                          message: storage.size must be a quantity such as 1Gi, and at least 64Mi
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity(oldSelf)) >= 0
                          message: storage.size can only be increased, because volumes cannot shrink
                    storageClassName:
                      type: string
                      maxLength: 253
                      description: The storage class of the volumes. By default, the cluster's default class. Cannot be changed later.
                    whenScaled:
                      type: string
                      enum:
                        - Retain
                        - Delete
                      default: Retain
                      description: Whether to keep or delete a volume after its member was removed by scaling down. If the cluster scales up again, a new member uses the kept volume.
                    whenDeleted:
                      type: string
                      enum:
                        - Retain
                        - Delete
                      default: Retain
                      description: Whether to keep or delete the volumes when the PaxosCluster is deleted. A new PaxosCluster of the same name uses kept volumes again, with their data.
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                      message: storage.storageClassName cannot be changed, because volumes cannot move to another storage class
                resources:
                  description: CPU and memory for each member. All data is kept in memory, so provide twice the size of the data plus 150Mi. The member with the least memory decides how much the cluster can hold.
                  type: object
                  properties:
                    limits:
                      type: object
                      description: The most that a member may use.
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    requests:
                      type: object
                      description: What each member is guaranteed.
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        anyOf:
                          - type: integer
                          - type: string
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    claims:
                      type: array
                      description: Resource claims that the members use.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      items:
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            type: string
                            description: The name of one of the pod's resource claims.
                          request:
                            type: string
                            description: The name of one of the claim's requests.
                pause:
                  type: boolean
                  default: false
                  description: Whether to pause the controller for this cluster. While true, the controller does not scale, update, replace or repair anything. It still reports the status and the leader, and the members keep serving requests.
                affinity:
                  description: Scheduling rules for the members, as in a pod.
                  type: object
                  properties:
                    nodeAffinity:
                      type: object
                      description: Rules for the nodes that members run on.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: object
                          description: Nodes must match one of these terms.
                          required:
                            - nodeSelectorTerms
                          x-kubernetes-map-type: atomic
                          properties:
                            nodeSelectorTerms:
                              type: array
                              description: Terms, of which one must match.
                              x-kubernetes-list-type: atomic
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    type: array
                                    description: Conditions for the node's labels.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label or field.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                        values:
                                          type: array
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                                  matchFields:
                                    type: array
                                    description: Conditions for the node's fields.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label or field.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                        values:
                                          type: array
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          description: Preferences by weight.
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            required:
                              - weight
                              - preference
                            properties:
                              weight:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                                description: The weight of this rule.
                              preference:
                                description: The preferred location.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchExpressions:
                                    type: array
                                    description: Conditions for the node's labels.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label or field.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                        values:
                                          type: array
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                                  matchFields:
                                    type: array
                                    description: Conditions for the node's fields.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label or field.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists, DoesNotExist, Gt or Lt.
                                        values:
                                          type: array
                                          description: The values to compare with.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                    podAffinity:
                      description: Pods that members run close to.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          description: Rules that must all be met.
                          x-kubernetes-list-type: atomic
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
                                    type: object
                                    description: Labels that must have exactly these values.
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    type: array
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists or DoesNotExist.
                                        values:
                                          type: array
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                              namespaceSelector:
                                description: Selects the pods' namespaces by label.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels:
                                    type: object
                                    description: Labels that must have exactly these values.
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    type: array
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists or DoesNotExist.
                                        values:
                                          type: array
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                              namespaces:
                                type: array
                                description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                              topologyKey:
                                type: string
                                description: The node label that defines a location, such as kubernetes.io/hostname.
                              matchLabelKeys:
                                type: array
                                description: Labels that the pods must share with the new pod.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                              mismatchLabelKeys:
                                type: array
                                description: Labels whose value must differ from that of the new pod.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          description: Preferences by weight.
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            required:
                              - weight
                              - podAffinityTerm
                            properties:
                              weight:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                                description: The weight of this rule.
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
                                        type: object
                                        description: Labels that must have exactly these values.
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        type: array
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              type: string
                                              description: The label.
                                            operator:
                                              type: string
                                              description: In, NotIn, Exists or DoesNotExist.
                                            values:
                                              type: array
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              items:
                                                type: string
                                  namespaceSelector:
                                    description: Selects the pods' namespaces by label.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchLabels:
                                        type: object
                                        description: Labels that must have exactly these values.
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        type: array
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              type: string
                                              description: The label.
                                            operator:
                                              type: string
                                              description: In, NotIn, Exists or DoesNotExist.
                                            values:
                                              type: array
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              items:
                                                type: string
                                  namespaces:
                                    type: array
                                    description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: string
                                  topologyKey:
                                    type: string
                                    description: The node label that defines a location, such as kubernetes.io/hostname.
                                  matchLabelKeys:
                                    type: array
                                    description: Labels that the pods must share with the new pod.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    description: Labels whose value must differ from that of the new pod.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: string
                    podAntiAffinity:
                      description: Pods that members stay away from.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          description: Rules that must all be met.
                          x-kubernetes-list-type: atomic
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
                                    type: object
                                    description: Labels that must have exactly these values.
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    type: array
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists or DoesNotExist.
                                        values:
                                          type: array
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                              namespaceSelector:
                                description: Selects the pods' namespaces by label.
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels:
                                    type: object
                                    description: Labels that must have exactly these values.
                                    additionalProperties:
                                      type: string
                                  matchExpressions:
                                    type: array
                                    description: Additional conditions, which must all be met.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      properties:
                                        key:
                                          type: string
                                          description: The label.
                                        operator:
                                          type: string
                                          description: In, NotIn, Exists or DoesNotExist.
                                        values:
                                          type: array
                                          description: The values for In and NotIn.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: string
                              namespaces:
                                type: array
                                description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                              topologyKey:
                                type: string
                                description: The node label that defines a location, such as kubernetes.io/hostname.
                              matchLabelKeys:
                                type: array
                                description: Labels that the pods must share with the new pod.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                              mismatchLabelKeys:
                                type: array
                                description: Labels whose value must differ from that of the new pod.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          description: Preferences by weight.
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            required:
                              - weight
                              - podAffinityTerm
                            properties:
                              weight:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                                description: The weight of this rule.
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
                                        type: object
                                        description: Labels that must have exactly these values.
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        type: array
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              type: string
                                              description: The label.
                                            operator:
                                              type: string
                                              description: In, NotIn, Exists or DoesNotExist.
                                            values:
                                              type: array
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              items:
                                                type: string
                                  namespaceSelector:
                                    description: Selects the pods' namespaces by label.
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    properties:
                                      matchLabels:
                                        type: object
                                        description: Labels that must have exactly these values.
                                        additionalProperties:
                                          type: string
                                      matchExpressions:
                                        type: array
                                        description: Additional conditions, which must all be met.
                                        x-kubernetes-list-type: atomic
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          properties:
                                            key:
                                              type: string
                                              description: The label.
                                            operator:
                                              type: string
                                              description: In, NotIn, Exists or DoesNotExist.
                                            values:
                                              type: array
                                              description: The values for In and NotIn.
                                              x-kubernetes-list-type: atomic
                                              items:
                                                type: string
                                  namespaces:
                                    type: array
                                    description: The pods' namespaces by name. By default, only the cluster's own namespace.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: string
                                  topologyKey:
                                    type: string
                                    description: The node label that defines a location, such as kubernetes.io/hostname.
                                  matchLabelKeys:
                                    type: array
                                    description: Labels that the pods must share with the new pod.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    description: Labels whose value must differ from that of the new pod.
                                    x-kubernetes-list-type: atomic
                                    items:
                                      type: string
                tolerations:
                  type: array
                  description: Node taints that the members tolerate, as in a pod.
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    properties:
                      key:
                        type: string
                        description: The key of the taint. Leave it empty with the operator Exists to match all taints.
                      operator:
                        type: string
                        description: Exists or Equal.
                      value:
                        type: string
                        description: The value of the taint.
                      effect:
                        type: string
                        description: NoSchedule, PreferNoSchedule or NoExecute. Leave it empty to match all effects.
                      tolerationSeconds:
                        type: integer
                        format: int64
                        description: How long to tolerate a NoExecute taint. The default is forever.
                nodeSelector:
                  type: object
                  description: Labels that a node must have to run a member.
                  maxProperties: 64
                  additionalProperties:
                    type: string
                topologySpreadConstraints:
                  type: array
                  description: How to spread the members, as in a pod. By default, as evenly as possible over the nodes (kubernetes.io/hostname, ScheduleAnyway).
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                    properties:
                      maxSkew:
                        type: integer
                        format: int32
                        minimum: 1
                        description: The largest allowed difference in the number of members between two locations.
                      topologyKey:
                        type: string
                        description: The node label that defines a location, such as topology.kubernetes.io/zone.
                      whenUnsatisfiable:
                        type: string
                        description: DoNotSchedule or ScheduleAnyway.
                      minDomains:
                        type: integer
                        format: int32
                        minimum: 1
                        description: The minimum number of locations.
                      nodeAffinityPolicy:
                        type: string
                        description: Honor or Ignore.
                      nodeTaintsPolicy:
                        type: string
                        description: Honor or Ignore.
                      matchLabelKeys:
                        type: array
                        description: Pod labels. Only pods with the same values are counted.
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                      labelSelector:
                        description: Selects the pods to count. By default, the members of this cluster.
                        type: object
                        x-kubernetes-map-type: atomic
                        properties:
                          matchLabels:
                            type: object
                            description: Labels that must have exactly these values.
                            additionalProperties:
                              type: string
                          matchExpressions:
                            type: array
                            description: Additional conditions, which must all be met.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                                - key
                                - operator
                              properties:
                                key:
                                  type: string
                                  description: The label.
                                operator:
                                  type: string
                                  description: In, NotIn, Exists or DoesNotExist.
                                values:
                                  type: array
                                  description: The values for In and NotIn.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                priorityClassName:
                  type: string
                  maxLength: 253
                  description: The priority class of the members.
                podLabels:
                  description: Additional labels for the members' pods.
                  type: object
                  maxProperties: 32
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                  x-kubernetes-validations:
                    - rule: self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))
                      message: 'podLabels must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}: Services and the controller use these labels to find the members'
                    - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a domain and a slash
                podAnnotations:
                  type: object
                  description: Additional annotations for the members' pods.
                  maxProperties: 64
                  additionalProperties:
                    type: string
                commonLabels:
                  description: Additional labels for the pods and everything else that is deleted together with this resource. The volumes, the bootstrap record and the key are not.
                  type: object
                  maxProperties: 32
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                  x-kubernetes-validations:
                    - rule: self.all(key, !key.startsWith('synod.dev/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))
                      message: 'commonLabels must not contain synod.dev/… or app.kubernetes.io/{name,instance,component,managed-by}: Services and the controller use these labels to find the members'
                    - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: a label key must have at most 63 letters, digits, dashes, underscores and dots, optionally after a domain and a slash
                commonAnnotations:
                  type: object
                  description: Additional annotations for the pods and everything else that is deleted together with this resource.
                  maxProperties: 64
                  additionalProperties:
                    type: string
                extraEnv:
                  type: array
                  description: Additional environment variables for the members, as in a container.
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        description: The name of the variable.
                      value:
                        type: string
                        description: Its value. $(NAME) stands for the value of an earlier variable.
                      valueFrom:
                        type: object
                        description: Where the value comes from, instead of value.
                        properties:
                          configMapKeyRef:
                            type: object
                            description: An entry of a ConfigMap in this namespace.
                            required:
                              - key
                            x-kubernetes-map-type: atomic
                            properties:
                              name:
                                type: string
                                description: The name of the ConfigMap.
                              key:
                                type: string
                                description: The name of the entry.
                              optional:
                                type: boolean
                                description: Whether the member may start without it.
                          secretKeyRef:
                            type: object
                            description: An entry of a Secret in this namespace.
                            required:
                              - key
                            x-kubernetes-map-type: atomic
                            properties:
                              name:
                                type: string
                                description: The name of the Secret.
                              key:
                                type: string
                                description: The name of the entry.
                              optional:
                                type: boolean
                                description: Whether the member may start without it.
                          fieldRef:
                            type: object
                            description: A field of the pod.
                            required:
                              - fieldPath
                            x-kubernetes-map-type: atomic
                            properties:
                              apiVersion:
                                type: string
                                description: The API version of the path. The default is v1.
                              fieldPath:
                                type: string
                                description: The path of the field, such as status.hostIP.
                          resourceFieldRef:
                            type: object
                            description: A limit or request of the container.
                            required:
                              - resource
                            x-kubernetes-map-type: atomic
                            properties:
                              containerName:
                                type: string
                                description: The name of the container.
                              resource:
                                type: string
                                description: The resource, such as limits.memory.
                              divisor:
                                description: The unit of the value, such as 1Mi.
                                x-kubernetes-int-or-string: true
                                anyOf:
                                  - type: integer
                                  - type: string
                  x-kubernetes-validations:
                    - rule: self.all(one, !(one.name in ['POD_NAME', 'SYNOD_KEY_FOLDER', 'SYNOD_HOLD_STATE_VERSION', 'SYNOD_ALLOW_HOST']))
                      message: 'extraEnv must not contain POD_NAME, SYNOD_KEY_FOLDER, SYNOD_HOLD_STATE_VERSION or SYNOD_ALLOW_HOST: the controller sets them from other fields'
                extraEnvFrom:
                  type: array
                  description: ConfigMaps and Secrets whose entries become environment variables of the members, as in a container.
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    properties:
                      prefix:
                        type: string
                        description: A prefix for each name.
                      configMapRef:
                        type: object
                        description: A ConfigMap in this namespace.
                        x-kubernetes-map-type: atomic
                        properties:
                          name:
                            type: string
                            description: The name of the ConfigMap.
                          optional:
                            type: boolean
                            description: Whether the member may start without it.
                      secretRef:
                        type: object
                        description: A Secret in this namespace.
                        x-kubernetes-map-type: atomic
                        properties:
                          name:
                            type: string
                            description: The name of the Secret.
                          optional:
                            type: boolean
                            description: Whether the member may start without it.
                extraVolumes:
                  type: array
                  description: Additional volumes for the members' pods, as in a pod. The condition Degraded reports it if Kubernetes refuses one.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: The name that extraVolumeMounts refer to.
                  x-kubernetes-validations:
                    - rule: self.all(one, !(one.name in ['data', 'key']))
                      message: 'extraVolumes must not be named data or key: the members have volumes of these names'
                extraVolumeMounts:
                  type: array
                  description: Where to mount the additional volumes, as in a container.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - mountPath
                  items:
                    type: object
                    required:
                      - name
                      - mountPath
                    properties:
                      name:
                        type: string
                        description: The name of the volume.
                      mountPath:
                        type: string
                        maxLength: 1024
                        description: The path in the container.
                      subPath:
                        type: string
                        description: The path inside the volume. The default is its root.
                      subPathExpr:
                        type: string
                        description: The same, with $(NAME) for the value of an environment variable.
                      readOnly:
                        type: boolean
                        description: Whether the member may only read it.
                      recursiveReadOnly:
                        type: string
                        description: Disabled, IfPossible or Enabled.
                      mountPropagation:
                        type: string
                        description: None, HostToContainer or Bidirectional.
                  x-kubernetes-validations:
                    - rule: self.all(one, !one.mountPath.startsWith('/var/lib/synod') && !one.mountPath.startsWith('/etc/synod/key'))
                      message: 'extraVolumeMounts must not cover /var/lib/synod or /etc/synod/key: the members keep their data and their key there'
                podSecurityContext:
                  description: Fields that replace those of the default security context of the members' pods.
                  type: object
                  properties:
                    runAsUser:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The user id.
                    runAsGroup:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The group id.
                    runAsNonRoot:
                      type: boolean
                      description: Whether to refuse to run as root.
                    seccompProfile:
                      type: object
                      description: The seccomp profile.
                      required:
                        - type
                      properties:
                        type:
                          type: string
                          description: RuntimeDefault, Localhost or Unconfined.
                        localhostProfile:
                          type: string
                          description: The profile on the node for the type Localhost.
                    appArmorProfile:
                      type: object
                      description: The AppArmor profile.
                      required:
                        - type
                      properties:
                        type:
                          type: string
                          description: RuntimeDefault, Localhost or Unconfined.
                        localhostProfile:
                          type: string
                          description: The profile on the node for the type Localhost.
                    seLinuxOptions:
                      type: object
                      description: The SELinux context.
                      properties:
                        user:
                          type: string
                          description: The SELinux user.
                        role:
                          type: string
                          description: The SELinux role.
                        type:
                          type: string
                          description: The SELinux type.
                        level:
                          type: string
                          description: The SELinux level.
                    fsGroup:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The group that owns the files on the volumes.
                    fsGroupChangePolicy:
                      type: string
                      description: OnRootMismatch or Always.
                    supplementalGroups:
                      type: array
                      description: Additional group ids.
                      x-kubernetes-list-type: atomic
                      items:
                        type: integer
                        format: int64
                    supplementalGroupsPolicy:
                      type: string
                      description: Merge or Strict.
                    seLinuxChangePolicy:
                      type: string
                      description: MountOption or Recursive.
                    sysctls:
                      type: array
                      description: Kernel parameters.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required:
                          - name
                          - value
                        properties:
                          name:
                            type: string
                            description: The name of the parameter.
                          value:
                            type: string
                            description: Its value.
                securityContext:
                  description: Fields that replace those of the default security context of the members' container.
                  type: object
                  properties:
                    runAsUser:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The user id.
                    runAsGroup:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The group id.
                    runAsNonRoot:
                      type: boolean
                      description: Whether to refuse to run as root.
                    seccompProfile:
                      type: object
                      description: The seccomp profile.
                      required:
                        - type
                      properties:
                        type:
                          type: string
                          description: RuntimeDefault, Localhost or Unconfined.
                        localhostProfile:
                          type: string
                          description: The profile on the node for the type Localhost.
                    appArmorProfile:
                      type: object
                      description: The AppArmor profile.
                      required:
                        - type
                      properties:
                        type:
                          type: string
                          description: RuntimeDefault, Localhost or Unconfined.
                        localhostProfile:
                          type: string
                          description: The profile on the node for the type Localhost.
                    seLinuxOptions:
                      type: object
                      description: The SELinux context.
                      properties:
                        user:
                          type: string
                          description: The SELinux user.
                        role:
                          type: string
                          description: The SELinux role.
                        type:
                          type: string
                          description: The SELinux type.
                        level:
                          type: string
                          description: The SELinux level.
                    allowPrivilegeEscalation:
                      type: boolean
                      description: Whether processes may gain more privileges than their parent.
                    privileged:
                      type: boolean
                      description: Whether the container runs in privileged mode.
                    readOnlyRootFilesystem:
                      type: boolean
                      description: Whether the image's files cannot be changed.
                    procMount:
                      type: string
                      description: Default or Unmasked.
                    capabilities:
                      type: object
                      description: Linux capabilities.
                      properties:
                        add:
                          type: array
                          description: Capabilities to add.
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                        drop:
                          type: array
                          description: Capabilities to drop.
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                clusterDomain:
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  description: The DNS domain of the Kubernetes cluster. By default, the controller detects it.
                timings:
                  type: object
                  description: How fast members notice the loss of their leader. The timeout is a lower bound, which rises by itself on a slow network.
                  properties:
                    heartbeatMs:
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 10000
                      description: How often an idle leader sends a heartbeat, in milliseconds. The default is 80.
                    electionTimeoutMs:
                      type: integer
                      format: int32
                      minimum: 50
                      maximum: 60000
                      description: How long a follower waits for the leader before it tries to replace it, in milliseconds. A random delay of up to the same length is added. The default is 400. Must be at least three times heartbeatMs.
                  x-kubernetes-validations:
                    - rule: '(has(self.electionTimeoutMs) ? self.electionTimeoutMs : 400) >= 3 * (has(self.heartbeatMs) ? self.heartbeatMs : 80)'
                      message: electionTimeoutMs (default 400) must be at least three times heartbeatMs (default 80), so that a single lost message does not cause an election
                memory:
                  type: object
                  description: How the members use their memory.
                  properties:
                    processMib:
                      type: integer
                      format: int32
                      minimum: 192
                      maximum: 1048576
                      description: The memory that each member may use, in MiB. By default, the memory limit in resources, or all memory of the node if there is no limit.
                    historyMinutes:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10080
                      description: How long old revisions of keys can be read, in minutes, unless memory is short. Watches need them to continue after an interruption. The default is 10.
                logLevel:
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
                  description: The log level of the members.
                holdStateVersion:
                  type: integer
                  format: int32
                  minimum: 1
                  description: Keeps the data at this version after an update, so that you can still roll back to the previous release. Requests that are new in the release are refused until you remove this field. The members are restarted one at a time when it changes.
                restartedAt:
                  type: string
                  maxLength: 256
                  description: Any text, such as the current time. When it changes, the members are restarted one at a time, the leader last.
                networkPolicy:
                  type: object
                  default:
                    enabled: true
                  description: Who may connect to the members, besides the members themselves, the controller and the chart's test. Needs a network plugin that enforces NetworkPolicies.
                  properties:
                    enabled:
                      type: boolean
                      default: true
                      description: Whether to create a NetworkPolicy.
                    clients:
                      type: array
                      description: Clients that may connect, as NetworkPolicy peers. By default, every pod in the namespaces of security.access. An empty list allows no clients.
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Selects pods, in the cluster's namespace unless namespaceSelector is set.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must have exactly these values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                    operator:
                                      type: string
                                      description: In, NotIn, Exists or DoesNotExist.
                                    values:
                                      type: array
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          namespaceSelector:
                            description: Selects namespaces.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must have exactly these values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                    operator:
                                      type: string
                                      description: In, NotIn, Exists or DoesNotExist.
                                    values:
                                      type: array
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          ipBlock:
                            type: object
                            description: A range of IP addresses outside the Kubernetes cluster.
                            required:
                              - cidr
                            properties:
                              cidr:
                                type: string
                                description: The range, such as 192.0.2.0/24.
                              except:
                                type: array
                                description: Parts of the range to exclude.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                    monitoring:
                      type: array
                      description: Pods that may read metrics, as NetworkPolicy peers. By default, pods of any namespace with the label app.kubernetes.io/name=prometheus. Metrics use the same port as clients, so these pods can connect as clients, too. An empty list allows none.
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Selects pods, in the cluster's namespace unless namespaceSelector is set.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must have exactly these values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                    operator:
                                      type: string
                                      description: In, NotIn, Exists or DoesNotExist.
                                    values:
                                      type: array
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          namespaceSelector:
                            description: Selects namespaces.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must have exactly these values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Additional conditions, which must all be met.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                    operator:
                                      type: string
                                      description: In, NotIn, Exists or DoesNotExist.
                                    values:
                                      type: array
                                      description: The values for In and NotIn.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          ipBlock:
                            type: object
                            description: A range of IP addresses outside the Kubernetes cluster.
                            required:
                              - cidr
                            properties:
                              cidr:
                                type: string
                                description: The range, such as 192.0.2.0/24.
                              except:
                                type: array
                                description: Parts of the range to exclude.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                etcd:
                  type: object
                  description: Serves etcd's v3 API on port 2379, to clients with a certificate. The members restart one at a time when you add or remove this field.
                  required:
                    - clients
                  properties:
                    clients:
                      type: array
                      description: Names of clients. Each gets the Secret NAME-etcd-CLIENT with tls.crt, tls.key and ca.crt, which the controller renews. Rules in security.access match the name as commonName.
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                security:
                  type: object
                  description: Who may read and write, and the cluster's certificates and key.
                  properties:
                    access:
                      type: array
                      description: Who may do what. Rules add up, and everything else is refused. By default, all ServiceAccounts of this namespace and all etcd.clients may read and write all keys. A rule with an unknown field or a null value grants nothing, and the condition Degraded names it.
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        required:
                          - may
                        properties:
                          serviceAccount:
                            type: string
                            nullable: true
                            minLength: 1
                            maxLength: 253
                            description: A ServiceAccount. Without it, the rule is for all of the namespace.
                          namespace:
                            type: string
                            nullable: true
                            maxLength: 63
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            description: The namespace of the ServiceAccount. By default, this one.
                          commonName:
                            type: string
                            nullable: true
                            minLength: 1
                            maxLength: 64
                            description: The name in a client certificate, such as one of etcd.clients.
                          prefix:
                            type: string
                            nullable: true
                            maxLength: 1024
                            description: The rule covers the keys that start with this text. By default, all keys.
                          may:
                            type: string
                            enum:
                              - read
                              - write
                              - backup
                            description: The right. write includes read, and backup allows a copy of all keys.
                          maxBytes:
                            type: integer
                            format: int64
                            nullable: true
                            minimum: 0
                            maximum: 9007199254740991
                            description: The client cannot make the keys under the prefix larger than this. synod usage shows their size.
                          maxLeases:
                            type: integer
                            format: int32
                            nullable: true
                            minimum: 0
                            maximum: 2147483647
                            description: The most leases that each client of the rule may have.
                          maxWatches:
                            type: integer
                            format: int32
                            nullable: true
                            minimum: 0
                            maximum: 2147483647
                            description: The most watches that each client of the rule may have on one member.
                        x-kubernetes-validations:
                          - rule: has(self.commonName) != (has(self.serviceAccount) || has(self.__namespace__))
                            message: a rule needs either a commonName, or a serviceAccount or namespace
                          - rule: self.may != 'backup' || !has(self.prefix)
                            message: a rule for backups cannot have a prefix, because a backup has all keys
                    clients:
                      type: string
                      enum:
                        - Accept
                        - Require
                      description: With Require, clients need TLS and an identity. With Accept, clients without them may read and write all keys. The default is Require. The members restart one at a time when it changes.
                    tlsSecret:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: A Secret with tls.crt, tls.key and ca.crt for the members, such as cert-manager writes. The certificate needs the name NAME.NAMESPACE.svc. By default, the cluster's own CA issues one.
                    caRotatedAt:
                      type: string
                      maxLength: 256
                      description: Any text, such as the current time. When it changes, the controller publishes a new CA. Certificates come from it a day later, and the old CA is dropped after 30 days.
                    keyRotatedAt:
                      type: string
                      maxLength: 256
                      description: Any text, such as the current time. When it changes, the key is replaced without an interruption.
                    allowedHosts:
                      type: array
                      description: Host names by which clients may call the members, for example through an Ingress. IP addresses, localhost and the names of the Services and pods are always allowed.
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 253
                        pattern: ^(\*|[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*)$
                backup:
                  type: object
                  description: Backups on a schedule. A CronJob saves them, and the condition BackedUp says whether the last one succeeded.
                  required:
                    - schedule
                  x-kubernetes-validations:
                    - rule: has(self.claimName) != has(self.s3)
                      message: backup needs either claimName or s3
                  properties:
                    s3:
                      type: object
                      description: An S3 bucket for backups. Create it first. Each cluster uses the folder PREFIX/NAMESPACE/NAME.
                      required:
                        - bucket
                      properties:
                        bucket:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9._-]+$
                          description: The name of the bucket.
                        prefix:
                          type: string
                          maxLength: 512
                          description: A folder in the bucket. Give each Kubernetes cluster that shares the bucket its own.
                          x-kubernetes-validations:
                            - rule: '!self.split(''/'').exists(part, part == ''..'')'
                              message: s3.prefix must not have .. in it
                        endpoint:
                          type: string
                          maxLength: 512
                          pattern: ^https?://[^@]+$
                          description: The URL of the server. By default, Amazon S3.
                        region:
                          type: string
                          minLength: 1
                          maxLength: 64
                          description: The region of the bucket. By default, us-east-1.
                        credentialsSecret:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. By default, the cloud identity of the ServiceAccount NAME-backup.
                        caConfigMap:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: A ConfigMap with the key ca.crt, for a server with a private CA.
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 128
                      description: When to save backups, in the format of a CronJob, such as "0 * * * *" for every hour.
                    claimName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: A PersistentVolumeClaim in this namespace for the backups. Create it first. It is never deleted. Clusters can share it.
                    keep:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                      default: 24
                      description: How many backups to keep. The volume needs room for one more.
                    maxAgeHours:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                      description: The alert SynodBackupTooOld fires when the last good backup is older than this. By default, 25.
                restoreFrom:
                  type: object
                  description: The backup that a new cluster starts from. It has no effect once the cluster has started, and it never changes volumes that have data.
                  x-kubernetes-validations:
                    - rule: has(self.claimName) != has(self.s3)
                      message: restoreFrom needs either claimName or s3
                  properties:
                    s3:
                      type: object
                      description: An S3 bucket for backups. Create it first. Each cluster uses the folder PREFIX/NAMESPACE/NAME.
                      required:
                        - bucket
                      properties:
                        bucket:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9._-]+$
                          description: The name of the bucket.
                        prefix:
                          type: string
                          maxLength: 512
                          description: A folder in the bucket. Give each Kubernetes cluster that shares the bucket its own.
                          x-kubernetes-validations:
                            - rule: '!self.split(''/'').exists(part, part == ''..'')'
                              message: s3.prefix must not have .. in it
                        endpoint:
                          type: string
                          maxLength: 512
                          pattern: ^https?://[^@]+$
                          description: The URL of the server. By default, Amazon S3.
                        region:
                          type: string
                          minLength: 1
                          maxLength: 64
                          description: The region of the bucket. By default, us-east-1.
                        credentialsSecret:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. By default, the cloud identity of the ServiceAccount NAME-backup.
                        caConfigMap:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: A ConfigMap with the key ca.crt, for a server with a private CA.
                    claimName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: The PersistentVolumeClaim with the backup.
                    path:
                      type: string
                      minLength: 1
                      maxLength: 1024
                      description: A backup, or a folder to restore its newest backup. The path starts at the root of the volume, or at s3.prefix. By default, the folder where spec.backup saves the backups of this cluster.
                      x-kubernetes-validations:
                        - rule: '!self.startsWith(''/'') && !self.split(''/'').exists(part, part == ''..'')'
                          message: restoreFrom.path must be relative to the volume, without .. in it
            status:
              type: object
              description: The state of the cluster, as last seen by the controller.
              default:
                conditions:
                  - type: Ready
                    status: Unknown
                    reason: NoController
                    message: No controller has seen this PaxosCluster yet. If this does not change within seconds, none manages this namespace. Install the chart here, or with controller.clusterWide=true.
                    lastTransitionTime: '1970-01-01T00:00:00Z'
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                replicas:
                  type: integer
                  format: int32
                  description: The number of pods.
                readyReplicas:
                  type: integer
                  format: int32
                  description: The number of ready voters, which have caught up and are connected to a quorum.
                ready:
                  type: string
                  description: Ready and desired members, such as 2/3.
                selector:
                  type: string
                  description: The label selector of the members' pods.
                clusterId:
                  type: string
                  description: The id of the Paxos cluster, once it is bootstrapped. It stays the same for as long as any of its volumes exists.
                leader:
                  type: string
                  description: The current leader. Can be out of date; the ConfigMap NAME-leader is updated sooner.
                ballot:
                  type: string
                  description: The leader's ballot, such as 7.demo-2.
                restoredAccess:
                  type: array
                  description: The access rules of the backup that the cluster started from. They apply while spec.security.access is not set.
                  maxItems: 1024
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required:
                      - may
                    properties:
                      serviceAccount:
                        type: string
                        nullable: true
                        minLength: 1
                        maxLength: 253
                        description: A ServiceAccount. Without it, the rule is for all of the namespace.
                      namespace:
                        type: string
                        nullable: true
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        description: The namespace of the ServiceAccount. By default, this one.
                      commonName:
                        type: string
                        nullable: true
                        minLength: 1
                        maxLength: 64
                        description: The name in a client certificate, such as one of etcd.clients.
                      prefix:
                        type: string
                        nullable: true
                        maxLength: 1024
                        description: The rule covers the keys that start with this text. By default, all keys.
                      may:
                        type: string
                        enum:
                          - read
                          - write
                          - backup
                        description: The right. write includes read, and backup allows a copy of all keys.
                      maxBytes:
                        type: integer
                        format: int64
                        nullable: true
                        minimum: 0
                        maximum: 9007199254740991
                        description: The client cannot make the keys under the prefix larger than this. synod usage shows their size.
                      maxLeases:
                        type: integer
                        format: int32
                        nullable: true
                        minimum: 0
                        maximum: 2147483647
                        description: The most leases that each client of the rule may have.
                      maxWatches:
                        type: integer
                        format: int32
                        nullable: true
                        minimum: 0
                        maximum: 2147483647
                        description: The most watches that each client of the rule may have on one member.
                    x-kubernetes-validations:
                      - rule: has(self.commonName) != (has(self.serviceAccount) || has(self.__namespace__))
                        message: a rule needs either a commonName, or a serviceAccount or namespace
                      - rule: self.may != 'backup' || !has(self.prefix)
                        message: a rule for backups cannot have a prefix, because a backup has all keys
                lastBackupAt:
                  type: string
                  description: When the last scheduled backup succeeded.
                keyRotatedAt:
                  type: string
                  description: The last value of spec.security.keyRotatedAt for which the key was rotated.
                members:
                  type: array
                  description: The members in the current Paxos configuration.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - id
                  items:
                    type: object
                    required:
                      - name
                      - id
                      - role
                      - caughtUp
                    properties:
                      name:
                        type: string
                        description: The member's pod.
                      id:
                        type: string
                        description: The member id, which belongs to the data on its volume. With an empty volume, the pod becomes a new member with a new id.
                      role:
                        type: string
                        enum:
                          - voter
                          - learner
                        description: A voter counts towards the quorum. A learner is still copying the data.
                      caughtUp:
                        type: boolean
                        description: Whether the member is up to date with the leader, except for the latest changes.
                conditions:
                  type: array
                  description: Ready, Quorate, Progressing, Degraded and Secure, and BackedUp if there is a schedule for backups.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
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
                        type: string
                        description: Ready, Quorate, Progressing, Degraded, Secure or BackedUp.
                      status:
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                        description: Whether the condition holds.
                      reason:
                        type: string
                        description: The reason for the status, in CamelCase.
                      message:
                        type: string
                        description: What is happening or wrong, and the next step.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: The generation of the spec that the condition describes.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When the status last changed.
