# The settings of a running node: how they are described, and how they change.
foreach(name described effects listeners warnings)
  muir_compat_test(settings/${name} 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
muir_compat_test(settings/described-by-kafka 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/described_test.py --with-kafka)
muir_compat_test(settings/listeners-of-kafka 600 env BROKER_KIND=kafka
                 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/listeners_test.py LikeKafka)
