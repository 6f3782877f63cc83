// Confluent's serializers for JavaScript.  `write URL` registers and evolves schemas, and prints records as JSON Lines.
// `read URL` prints the content of such lines.
const assert = require("node:assert");
const { create, createFileRegistry } = require("@bufbuild/protobuf");
const { FileDescriptorProtoSchema } = require("@bufbuild/protobuf/wkt");
const sr = require("@confluentinc/schemaregistry");

const [mode, url] = process.argv.slice(2);
const connect = () => new sr.SchemaRegistryClient({ baseURLs: [url] });

async function serialize(topic, record) {
  const client = connect();
  const types = (text, number) => Object.entries(record).map(([name, value]) => [name, typeof value === "string" ? text : number]);
  if (topic === "Protobuf") {
    const field = types(9, 5).map(([name, type], index) => ({ name, jsonName: name, type, number: index + 1, label: 1 }));
    const file = create(FileDescriptorProtoSchema, { name: "r.proto", syntax: "proto3", messageType: [{ name: "R", field }] });
    const message = createFileRegistry(file, () => undefined).getMessage("R");
    const serializer = new sr.ProtobufSerializer(client, sr.SerdeType.VALUE, { autoRegisterSchemas: true });
    serializer.registry.add(message);
    return serializer.serialize(topic, create(message, record));
  }
  const schema = topic === "Avro"
    ? { type: "record", name: "R", fields: types({ type: "string" }, { type: "int", default: 0 }).map(([name, rest]) => ({ name, ...rest })) }
    : { type: "object", properties: Object.fromEntries(types({ type: "string" }, { type: "integer" })), additionalProperties: false };
  await client.register(`${topic}-value`, { schema: JSON.stringify(schema), schemaType: topic.toUpperCase() });
  return new sr[`${topic}Serializer`](client, sr.SerdeType.VALUE, { useLatestVersion: true }).serialize(topic, record);
}

async function write() {
  for (const topic of ["Avro", "Json", "Protobuf"]) {
    for (const record of [{ a: "one" }, { a: "two", b: 2 }]) {
      console.log(JSON.stringify({ topic, value: (await serialize(topic, record)).toString("base64"), value_encoding: "base64" }));
    }
    await assert.rejects(serialize(topic, { a: 3 }), { status: 409 });
  }
}

async function read() {
  for await (const line of require("node:readline").createInterface(process.stdin)) {
    const { topic, payload, payload_encoding: encoding } = JSON.parse(line);
    const { a, b } = await new sr[`${topic}Deserializer`](connect(), sr.SerdeType.VALUE, {}).deserialize(topic, Buffer.from(payload, encoding));
    console.log(JSON.stringify({ a, b }));
  }
}

({ write, read })[mode]();
