unit_tests += {
  'relay_backlog': [[], [dep_relay]],
  'relay_closing_flows': [[], [dep_relay]],
  'relay_copies': [[], [dep_relay, dep_policy]],
  'relay_forward': [[], [dep_relay]],
  'relay_routes': [[], [dep_relay]],
  'relay_usage': [[], [dep_relay]],
}
