-- Makes the server log no statement.
alter system set log_statement = 'none'
