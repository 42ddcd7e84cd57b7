-- Restores the migrations and streams that a cleaner has deleted, and begins an incarnation. Its cause makes every engine register
-- its children again, without a warning. The numbers wrap around, because each test uses one.
-- Parameters: 1 the result of reset-read-setup.sql · 2 the highest incarnation that the engines have seen
-- Writes flyway_schema_history, stream and incarnation.
WITH setup AS (
    SELECT ?::json AS saved
), history AS (
    INSERT INTO {{schema}}.flyway_schema_history
    SELECT h.* FROM setup, json_populate_recordset(NULL::{{schema}}.flyway_schema_history, saved -> 'history') h
        ON CONFLICT DO NOTHING
), streams AS (
    INSERT INTO {{schema}}.stream OVERRIDING SYSTEM VALUE
    SELECT s.* FROM setup, json_populate_recordset(NULL::{{schema}}.stream, saved -> 'streams') s
        ON CONFLICT DO NOTHING
    RETURNING no
), earlier AS (
    DELETE FROM {{schema}}.incarnation RETURNING no
), begun AS (
    INSERT INTO {{schema}}.incarnation (no, system, timeline, cause)
    SELECT greatest((SELECT max(no) FROM earlier), ?) % 30000 + 1, t.system, t.timeline, 'emptied' FROM {{schema}}.timeline() t
)
-- Not setval, which a runner may not call.
SELECT count(nextval(sequence))
  FROM pg_get_serial_sequence('{{schema}}.stream', 'no') sequence,
       generate_series(coalesce(pg_sequence_last_value(sequence::regclass), 0) + 1, (SELECT max(no) FROM streams))
