-- Listens for hand-insert-outbox-and-notify.sql.
listen hand
