-- Returns one id that occurs twice among the first rows.
select id from (select ${id} as id from ${from} d limit 10000) d where id is not null group by id having count(*) > 1 limit 1
