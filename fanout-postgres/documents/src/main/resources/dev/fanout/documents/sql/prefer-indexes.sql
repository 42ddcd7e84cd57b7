-- Makes the planner use any index that fits, so that a remaining scan shows a missing one.
set local enable_seqscan = off;
set local enable_hashjoin = off;
set local enable_mergejoin = off
