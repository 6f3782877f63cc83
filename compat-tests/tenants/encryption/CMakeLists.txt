# Encryption at rest: docs/features/encryption.md.  `./dev suites encryption` runs the cluster with Apache Kafka.

muir_compat_test(encryption 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/encryption_test.py)
muir_compat_test(encryption/replicas 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/replicas_test.py Muir)
muir_compat_test(encryption/rotation 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/rotation_test.py)
muir_compat_test(encryption/vault-login 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/vault_login_test.py)
