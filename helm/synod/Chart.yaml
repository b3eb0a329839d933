apiVersion: v2
name: synod
type: application
version: 0.3.0
appVersion: 0.3.0
# The CRD's validation rules compare quantities, which CEL can do from this version on.
kubeVersion: ">=1.30.0-0"
description:
  Paxos you can deploy. An operator for clusters that elect a leader and keep one replicated, durable, linearizable
  key-value state.
keywords: [paxos, multi-paxos, consensus, leader-election, key-value, operator]
annotations:
  artifacthub.io/category: database
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Full Lifecycle
  artifacthub.io/prerelease: "false"
  artifacthub.io/images: |
    - name: synod
      image: synod:0.3.0
  artifacthub.io/crds: |
    - kind: PaxosCluster
      version: v1alpha1
      name: paxosclusters.synod.dev
      displayName: Paxos cluster
      description: A Paxos cluster with one replicated key-value state.
  artifacthub.io/crdsExamples: |
    - apiVersion: synod.dev/v1alpha1
      kind: PaxosCluster
      metadata:
        name: demo
      spec:
        replicas: 3
        image: synod:0.3.0
        storage:
          size: 1Gi
