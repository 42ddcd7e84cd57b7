-- Returns the ids whose rows meet a condition, in the order of their columns. The line break ends a comment in the condition.
select ${id} as id
  from (select distinct ${columns} from ${from} d where (${columns}) is not null and (${condition}
        ) order by ${columns}) d
