-- Counts the publications that Spring Modulith has marked as completed.
select count(*) from event_publication where completion_date is not null
