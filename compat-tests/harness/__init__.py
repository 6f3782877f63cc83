"""What the tests of several subjects share: brokers, clusters, clients, checkers and the cache."""
