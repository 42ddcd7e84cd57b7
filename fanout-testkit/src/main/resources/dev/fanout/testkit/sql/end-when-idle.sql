-- Has the server end this session when nobody has used it for a second.
SET idle_session_timeout = '1s'
