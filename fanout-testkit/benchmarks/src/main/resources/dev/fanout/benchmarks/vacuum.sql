-- Removes the dead rows of the round before.
vacuum
