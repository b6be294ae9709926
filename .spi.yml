version: 1
builder:
  configs:
    - documentation_targets: [Witan, WitanClient, WitanNode, WitanService, WitanProofs, WitanTesting]
