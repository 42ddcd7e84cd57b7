create table default_location (id int);
