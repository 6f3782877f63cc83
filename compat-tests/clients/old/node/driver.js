// The commands of drivers.py, for kafka-node.
const readline = require('readline');
const {promisify} = require('util');
const kafka = require('kafka-node');

const [command, topic, argument] = process.argv.slice(2);
const {BOOTSTRAP, SASL_MECHANISM, SASL_USER, SASL_PASSWORD} = process.env;
const connection = {kafkaHost: BOOTSTRAP};
if (SASL_MECHANISM) connection.sasl = {mechanism: SASL_MECHANISM, username: SASL_USER, password: SASL_PASSWORD};

function fail(error) {
  console.error(error);
  process.exit(1);
}

const call = (object, method, ...values) => promisify(object[method]).apply(object, values);
const whenReady = (object) => new Promise((resolve) => object.on('error', fail).once('ready', () => resolve(object)));
const newAdmin = () => whenReady(new kafka.Admin(new kafka.KafkaClient(connection)));

const commands = {
  async produce() {
    const producer = await whenReady(new kafka.Producer(new kafka.KafkaClient(connection), {requireAcks: -1, ackTimeoutMs: 30000}));
    for await (const line of readline.createInterface({input: process.stdin})) {
      const [partition, ...words] = line.split(' ');
      const messages = [];
      while (words.length > 0) messages.push(new kafka.KeyedMessage(words.shift(), words.shift()));
      await call(producer, 'send', [{topic, partition: Number(partition), messages, attributes: {none: 0, gzip: 1}[argument]}]);
      console.log('acknowledged');
    }
  },

  async consume() {
    const group = new kafka.ConsumerGroup({...connection, groupId: argument, fromOffset: 'earliest', autoCommitIntervalMs: 200}, topic);
    group.on('error', console.error);
    group.on('message', ({partition, offset, key, value}) => console.log('record', partition, offset, `${key}`, value));
    await new Promise((resolve) => process.once('SIGTERM', resolve));
    await call(group, 'close', false);
  },

  async 'create-topic'() {
    const configEntries = [{name: 'retention.ms', value: '3600000'}];
    const errors = await call(await newAdmin(), 'createTopics', [{topic, partitions: 2, replicationFactor: 1, configEntries}]);
    if (errors.length > 0) fail(errors);
  },

  async 'list-topics'() {
    const [, {metadata}] = await call(await newAdmin(), 'listTopics');
    for (const name of Object.keys(metadata)) console.log('topic', name);
  },

  async 'describe-config'() {
    const resources = [{resourceType: 'topic', resourceName: topic, configNames: ['retention.ms']}];
    const [{configEntries}] = await call(await newAdmin(), 'describeConfigs', {resources});
    for (const entry of configEntries) console.log('config', entry.configName, entry.configValue);
  },
};

commands[command]().then(() => process.exit(0), fail);
