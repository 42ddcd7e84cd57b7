-- Changes every document of the first brand.
update brand set name = name || '+' where id = 1
