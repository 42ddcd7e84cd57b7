-- Lets a transaction that holds no lock wait for another node's installation. Stays below the default handler timeout.
set local lock_timeout = '10s'
