-- Updates the application's own row, and returns how often it has changed.
-- Parameters: 1 entity
update thing set changes = changes + 1 where id = ? returning changes
