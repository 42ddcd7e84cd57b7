-- Claims the due schedules by setting their next due time.
update schedule set due_at = due_at + interval '1 year' where due_at <= now() returning name
