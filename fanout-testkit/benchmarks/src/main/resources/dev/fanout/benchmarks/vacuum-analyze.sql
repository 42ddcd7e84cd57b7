-- Leaves the history as it is after a long life: vacuumed, and known to the planner.
vacuum analyze
