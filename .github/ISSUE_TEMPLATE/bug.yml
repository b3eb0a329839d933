name: Bug
description: synod does something wrong, or a test fails.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Report a vulnerability in private, on the Security tab. Remove keys and tokens from all that you paste.
  - type: textarea
    id: happened
    attributes:
      label: What happened, and what did you expect?
      description: If data is lost or corrupt, keep a copy of the data directory of each member.
    validations: { required: true }
  - type: textarea
    id: steps
    attributes:
      label: How can we repeat it?
      description: For a failure in the simulator, the seed and the commit are enough.
    validations: { required: true }
  - type: input
    id: version
    attributes:
      label: Version and platform
      description: The output of `synod --version` or the commit, and your operating system or Kubernetes.
    validations: { required: true }
  - type: textarea
    id: logs
    attributes:
      label: Status and logs
      description: The output of `synod status`, and the logs of the members from that time.
      render: text
