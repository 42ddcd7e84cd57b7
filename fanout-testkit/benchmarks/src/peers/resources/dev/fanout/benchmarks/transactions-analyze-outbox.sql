-- Tells the planner the size of the backlog, so that the loop's statements use the index.
analyze hand_outbox
