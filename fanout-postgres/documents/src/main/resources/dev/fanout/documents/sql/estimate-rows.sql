-- Makes a plan's cost the number of rows that it handles, until the caller rolls back.
set local seq_page_cost = 0; set local random_page_cost = 0; set local cpu_operator_cost = 0;
set local cpu_tuple_cost = 1; set local cpu_index_tuple_cost = 1; set local max_parallel_workers_per_gather = 0
