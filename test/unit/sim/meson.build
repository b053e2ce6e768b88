unit_tests += {
  'sim_engine': [[], [dep_sim]],
  'sim_goals': [[], [dep_sim]],
}
