-- Adds an event to the one total.
-- Parameters: 1 amount
update hot set entities = entities + 1, amount = amount + ? where id = 1
