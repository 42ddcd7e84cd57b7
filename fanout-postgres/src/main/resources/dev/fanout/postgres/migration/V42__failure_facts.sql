-- fanout: stores a failure's kind and event. Earlier releases overwrite only failed_at and cause, so the new columns describe
-- the cause only while described_at equals failed_at.

alter table ${schema}.failure
    add column described_at timestamptz,
    add column kind text,
    add column entity_no bigint,
    add column event_type text,
    add column version bigint,
    add column retry_at timestamptz,
    add column suspect boolean;
