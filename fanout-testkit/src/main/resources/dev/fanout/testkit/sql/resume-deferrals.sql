-- Gives the suspended queue items their due times back.
-- Parameters: none. Writes queue_held.
UPDATE {{schema}}.queue_held
   SET due_at = due_at - interval '876000 hours'
 WHERE due_at >= statement_timestamp() + interval '50 years'
