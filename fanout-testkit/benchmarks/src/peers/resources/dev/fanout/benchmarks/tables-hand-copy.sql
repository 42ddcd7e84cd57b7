-- Creates the copy that the switch by hand reads.
create table purchase_copy as table purchase
