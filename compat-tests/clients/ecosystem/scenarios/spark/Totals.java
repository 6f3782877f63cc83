import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.sum;

import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * Totals BOOTSTRAP: two streaming queries on the topic "numbers".  One copies it to "copies", the other writes the running
 * sum of each key to "totals".  Checkpoints are in the working directory.  Any error ends the process.
 */
public final class Totals {
    private Totals() {}

    public static void main(String[] arguments) throws Exception {
        SparkSession spark = SparkSession.builder().master("local[2]")
            .config("spark.driver.host", "127.0.0.1")
            .config("spark.driver.bindAddress", "127.0.0.1")
            .config("spark.ui.enabled", "false")
            .config("spark.sql.shuffle.partitions", "2")
            .getOrCreate();
        Dataset<Row> numbers = spark.readStream().format("kafka")
            .option("kafka.bootstrap.servers", arguments[0])
            .option("subscribe", "numbers")
            .option("startingOffsets", "earliest")
            .load()
            .selectExpr("CAST(key AS STRING) AS key", "CAST(value AS STRING) AS value");
        start(numbers, arguments[0], "copies");
        start(numbers.groupBy("key").agg(sum(col("value").cast("long")).cast("string").as("value")), arguments[0], "totals");
        try {
            spark.streams().awaitAnyTermination();
        } finally {
            spark.stop();
        }
    }

    private static void start(Dataset<Row> rows, String bootstrap, String topic) throws Exception {
        rows.writeStream().format("kafka").outputMode("update")
            .option("kafka.bootstrap.servers", bootstrap)
            .option("topic", topic)
            .option("checkpointLocation", "checkpoints/" + topic)
            .start();
    }
}
