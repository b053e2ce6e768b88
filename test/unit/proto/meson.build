unit_tests += {
  'proto_messages': [[], [dep_common]],
}
