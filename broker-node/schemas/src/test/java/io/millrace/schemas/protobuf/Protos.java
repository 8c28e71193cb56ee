package io.millrace.schemas.protobuf;

import com.google.protobuf.Message;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.ParsedSchema;
import java.util.Base64;
import java.util.Map;

/** Example schemas and records. */
final class Protos {
    static final String ORDER = """
            syntax = "proto3";
            package shop;
            import "google/protobuf/timestamp.proto";
            import "google/protobuf/duration.proto";
            import "google/protobuf/struct.proto";
            import "google/protobuf/wrappers.proto";
            import "confluent/type/decimal.proto";
            import "confluent/meta.proto";
            message Order {
              reserved 30 to 40;
              uint64 order_id = 1;
              string name = 2 [(confluent.field_meta).tags = "PII"];
              map<int32, Line> lines = 3;
              message Line { sint64 count = 1; }
              repeated State states = 4;
              optional bytes token = 5;
              oneof payment { fixed32 card = 6; bool cash = 7; }
              google.protobuf.Timestamp at = 8;
              google.protobuf.Duration wait = 9;
              google.protobuf.Struct extra = 10;
              google.protobuf.FloatValue weight = 11;
              confluent.type.Decimal price = 12;
              Order parent = 13;
            }
            enum State { NEW = 0; PAID = 1; }
            """;
    static final String ORDER_JSON =
            json("{'order_id':18446744073709551615,'name':'Müller','lines':{'-1':{'count':-9007199254740993}},"
                    + "'states':['PAID',7],'token':'AP8=','card':4294967295,'at':'2030-01-31T12:00:00.500Z','wait':'1.500s',"
                    + "'extra':{'a':[null,true,1.5,'x',{}]},'weight':0.1,'price':-12.50}");

    /** A canonical text with the less common declarations. */
    static final String LEGACY = """
            syntax = "proto2";
            package old;
            import "google/protobuf/descriptor.proto";
            import public "google/type/money.proto";
            import weak "google/protobuf/empty.proto";
            option java_package = "com.example";
            option (undefined).rule = { min: 1, in: ["a", B] };

            message Item {
              option deprecated = true;
              reserved 20;
              reserved 21 to 29;
              reserved "gone";
              extensions 100 to max;
              required uint32 id = 1 [default = 4294967295, json_name = "ID"];
              optional string name = 2 [default = "ü\\\\303\\\\274\\n\\"", (old.rule) = { id: 1 sizes: 2 sizes: 3 }];
              optional bytes raw = 3 [default = "\\000\\377"];
              optional double limit = 4 [default = -inf];
              repeated int32 sizes = 5 [packed = true];
              oneof choice {
                option (old.Item.labels) = "a";
                option (old.Item.labels) = "b";
                .old.Kind kind = 6 [default = LOW];
              }
              extend .google.protobuf.OneofOptions {
                repeated string labels = 5001;
              }
            }

            enum Kind {
              option allow_alias = true;
              reserved 9 to max;
              reserved "OLD";
              HIGH = 1;
              LOW = -1 [deprecated = true];
              TOP = 1;
            }

            extend .google.protobuf.FieldOptions {
              optional .old.Item rule = 5000;
            }

            service Items {
              rpc Watch(.old.Item) returns (stream .old.Item) {
                option idempotency_level = IDEMPOTENT;
              }
            }
            """;

    private Protos() {}

    static ParsedSchema parse(String text) throws InvalidSchemaException {
        return ProtobufSchema.parse(text, Map.of());
    }

    static ParsedSchema proto3(String declarations) throws InvalidSchemaException {
        return parse("syntax = 'proto3'; " + declarations);
    }

    static String json(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }

    static String base64(Message descriptor) {
        return Base64.getEncoder().encodeToString(descriptor.toByteArray());
    }
}
