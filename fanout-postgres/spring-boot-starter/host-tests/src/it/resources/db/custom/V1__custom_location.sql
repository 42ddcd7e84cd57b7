create table custom_location (id int);
