-- Makes the server log every statement.
alter system set log_statement = 'all'
