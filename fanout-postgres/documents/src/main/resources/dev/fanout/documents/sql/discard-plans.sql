-- Makes this session plan its statements and functions again. Prepared statements remain.
discard plans
