import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** SparkCount CLIENT_PROPERTIES STATE_DIRECTORY: counts the records of spark-in by key, and writes each new count to spark-out. */
public class SparkCount {
    public static void main(String[] arguments) throws Exception {
        Properties client = new Properties();
        client.load(Files.newInputStream(Path.of(arguments[0])));
        Map<String, String> options = new HashMap<>();
        client.forEach((name, value) -> options.put("kafka." + name, value.toString()));

        SparkSession spark = SparkSession.builder()
            .master("local[2]")
            .config("spark.driver.host", "127.0.0.1")
            .config("spark.ui.enabled", false)
            .config("spark.log.level", "WARN")
            .config("spark.sql.shuffle.partitions", 2)
            .getOrCreate();
        spark.readStream().format("kafka").options(options).option("subscribe", "spark-in").option("startingOffsets", "earliest").load()
            .groupBy("key").count()
            .selectExpr("key", "CAST(count AS STRING) AS value")
            .writeStream().format("kafka").options(options).option("topic", "spark-out").option("checkpointLocation", arguments[1])
            .outputMode("update")
            .trigger(Trigger.ProcessingTime("2 seconds"))
            .start()
            .awaitTermination();
    }
}
