package muir.compat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** A worker of a {@link TransactionalLoad} whose transactions write the input and the compacted table, and poll one partition. */
final class LoadWriter implements TransactionalLoad.Worker {
    private static final int RECORDS_MAX = 3;
    private static final int PAUSE_MS_MAX = 60;
    private static final int KEYS = 200;
    private static final int TOMBSTONE_ONE_IN = 4;

    private final Random random;
    private final LoadTransactor transactor;
    private final LoadReader reader;

    LoadWriter(TransactionalLoad load, String name, Random random, TopicPartition polled) {
        this.random = random;
        transactor = new LoadTransactor(load, name, random);
        reader = new LoadReader(load, name, IsolationLevel.READ_COMMITTED, List.of(polled));
    }

    @Override
    public void step() throws InterruptedException {
        if (transactor.connect()) transactor.run((transaction, producer) -> write(transaction));
        Thread.sleep(random.nextInt(PAUSE_MS_MAX));
    }

    /** At least one record goes to the input, which is not compacted: it shows in the end whether the transaction committed. */
    private void write(String transaction) throws InterruptedException {
        for (int left = 1 + random.nextInt(RECORDS_MAX); left > 0; left--) {
            var partition = TransactionalLoad.INPUT.get(random.nextInt(TransactionalLoad.INPUT.size()));
            transactor.send(new LoadHistory.Write(partition, null, transactor.nextValue(), false, null));
            Thread.sleep(random.nextInt(PAUSE_MS_MAX));
        }
        if (random.nextBoolean()) {
            int key = random.nextInt(1 + random.nextInt(KEYS));  // High keys are rare, so their tombstones expire.
            var partition = TransactionalLoad.TABLE.get(key % TransactionalLoad.TABLE.size());
            boolean isTombstone = random.nextInt(TOMBSTONE_ONE_IN) == 0;
            transactor.send(new LoadHistory.Write(partition, "key-" + key, transactor.nextValue(), isTombstone, null));
        }
        reader.poll(transaction, Duration.ZERO);
    }

    @Override
    public void close() {
        transactor.close();
        reader.close();
    }
}
