-- fanout: finds an event that kills its process. The new columns have constant defaults, and earlier releases ignore them.
-- deaths counts the owners that did not release the lease. calling is the key of a suspected event while its call runs, and
-- crashed_in holds such a key for each death during a call.

alter table ${schema}.lease
    add column deaths integer not null default 0,
    add column calling text,
    add column crashed_in text[] not null default '{}';
