// Starts the image with the Kafka module of Testcontainers for Node.  programs.py describes the input and the output.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Wait } from "testcontainers";

const [module, ...names] = process.argv.slice(2);
const { KafkaContainer } = await import(module);
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const TAGS = { zookeeper: "0.1.0", formatting: "7.0.0", kraft: "8.0.0", log: "8.0.0" };
const SECURE_PORT = 9096;

async function start(name) {
  if (name === "kraft") {
    const kafka = await new KafkaContainer("muir:8.0.0").start();
    const address = `${kafka.getHost()}:${kafka.getMappedPort(9093)}`;
    return [kafka, address];
  }
  const [mode, scram] = name.split("-");
  const container = new KafkaContainer(`muir:${TAGS[mode]}`);
  if (mode === "formatting") container.withKraft();
  if (mode === "log") container.withWaitStrategy(Wait.forLogMessage("Kafka Server started"));
  if (scram) {
    container.withSaslSslListener({
      port: SECURE_PORT,
      sasl: { mechanism: "SCRAM-SHA-512", user: { name: "alice", password: process.env.PASSWORD } },
      keystore: { content: readFileSync("kafka.keystore.jks"), passphrase: process.env.PASSWORD },
    });
  }
  const kafka = await container.start();
  return [kafka, `${kafka.getHost()}:${kafka.getMappedPort(scram ? SECURE_PORT : 9093)}`];
}

for (const name of names) {
  const [kafka, address] = await start(name);
  console.log(address);
  await input.next();
  await kafka.stop();
}
process.exit(0);
