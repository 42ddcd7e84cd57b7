-- One total in one row, which every event updates.
create table hot (id int primary key, entities bigint, amount numeric);
insert into hot values (1, 0, 0)
