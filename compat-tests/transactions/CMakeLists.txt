# Transactions under faults, and the checker of their histories.
