import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchemaUtils;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.SchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.entities.SchemaReference;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;

/** Confluent's Java client, for RegistryClientsTest. The jar lacks the serializers, so this makes their calls. */
public final class ConfluentClient {
    public static void main(String[] args) throws Exception {
        SchemaRegistryClient client = new CachedSchemaRegistryClient(args[0], 100);
        PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        for (int i = 1; i < args.length; i += 3) {
            String topic = args[i + 1];
            String data = args[i + 2];
            out.println("result " + (args[i].equals("write") ? write(client, topic, data) : read(client, topic, data)));
        }
    }

    private static AvroSchema schema(SchemaRegistryClient client, String topic) throws Exception {
        if (topic.equals("plain")) {
            return new AvroSchema(Files.readString(Path.of("clients/schemas/customer.avsc")));
        }
        String text = Files.readString(Path.of("clients/schemas/order.avsc"));
        List<SchemaReference> references = List.of(new SchemaReference("shop.Customer", "customer.avsc", 1));
        return (AvroSchema) client.parseSchema("AVRO", text, references).orElseThrow();
    }

    private static String write(SchemaRegistryClient client, String topic, String json) throws Exception {
        AvroSchema schema = schema(client, topic);
        String subject = topic + "-value";
        int id = client.register(subject, schema);
        client.reset();
        if (client.getId(subject, schema) != id || !client.testCompatibility(subject, schema)) {
            throw new AssertionError("The registry does not recognize the schema of " + subject);
        }
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(ByteBuffer.allocate(5).putInt(1, id).array());
        new GenericDatumWriter<>(schema.rawSchema())
                .write(AvroSchemaUtils.toObject(json, schema), EncoderFactory.get().directBinaryEncoder(value, null));
        return Base64.getEncoder().encodeToString(value.toByteArray());
    }

    private static Object read(SchemaRegistryClient client, String topic, String base64) throws Exception {
        byte[] value = Base64.getDecoder().decode(base64);
        int id = ByteBuffer.wrap(value).getInt(1);
        AvroSchema schema = (AvroSchema) client.getSchemaBySubjectAndId(topic + "-value", id);
        return new GenericDatumReader<>(schema.rawSchema())
                .read(null, DecoderFactory.get().binaryDecoder(value, 5, value.length - 5, null));
    }
}
