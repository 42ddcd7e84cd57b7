-- Overwrites one job's payload.
update failed set payload = '', version = version + 1 where id = 7 returning id
