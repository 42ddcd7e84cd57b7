-- Reads a setting of the server.
-- Parameters: 1 its name
select current_setting(?)
