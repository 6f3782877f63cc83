# Requests of one transaction that are delayed until the next has begun.
