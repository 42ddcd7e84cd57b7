-- Removes the dead rows of a drain, and updates the statistics.
vacuum analyze
