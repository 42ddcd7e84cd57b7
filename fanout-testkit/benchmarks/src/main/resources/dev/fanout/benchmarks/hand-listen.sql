-- Listens for hand-notify.sql.
listen hand
