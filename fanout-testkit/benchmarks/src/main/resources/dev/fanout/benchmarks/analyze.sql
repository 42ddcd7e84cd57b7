-- Gives the planner statistics of what was filled in.
analyze
