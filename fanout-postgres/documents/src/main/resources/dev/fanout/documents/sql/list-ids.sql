-- Lists ids in the order of their columns. Selects no document, so that a failing one does not end the listing.
-- Parameters: those of the condition
select ${id}
  from (select distinct ${columns} from ${from} d where (${columns}) is not null and ${condition} order by ${columns} limit ${limit}) d
 order by ${columns}
