# Makes the output of Tools.java for Millrace and for Apache Kafka equal, where a difference is no fault.

# Addresses, ids, and the widths of columns.
s/127\.0\.0\.1:[0-9]+/HOST/g
s/^(1 +127\.0\.0\.1) +[0-9]+/\1 PORT/
s/TopicId: [A-Za-z0-9_-]{22}/TopicId: ID/
s/Cluster ID: [A-Za-z0-9_-]{22}/Cluster ID: ID/
s/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/UUID/g
s/console-consumer-[0-9]+/console-consumer-N/g
s/"logDir":"[^"]*"/"logDir":"DIR"/
s/  +/ /g
s/ +$//
# The leader epoch of committed offsets.
s/^(readers orders [0-9]+) [0-9-]+ ([0-9]+ [0-9]+ 0 - - -)$/\1 EPOCH \2/

# The fixture has this setting in the file of Kafka's broker.
s/STATIC_BROKER_CONFIG:log\.segment\.delete\.delay\.ms=60000, //
s/,file\.delete\.delay\.ms=60000//

# Kafka keeps positions in a topic.
/__consumer_offsets/d

# Defaults of Millrace, and settings that only Millrace has: docs/start/from-kafka.md.
/^ (max\.compaction\.lag\.ms|max\.message\.bytes|message\.timestamp\.after\.max\.ms|retention\.ms)=.*synonyms=\{(DEFAULT_CONFIG[^ ]*)?\}$/d
/^ (backup|message\.id\.window\.millis|offload|retain\.unconsumed\.(bytes|millis)|schema\.validation|schemas\.owner)=/d

# All topics have the replication of the cluster, which the message says.
s/(Unable to replicate the partition 3|Invalid replication factor 3).*/REPLICATION/

# After the quotas, these commands request SCRAM credentials, which an unsecured broker refuses: docs/reference/kafka.md.
/^\$ kafka-configs --entity-type users (--entity-name shop )?--describe$/,/^exit code/{
  /SecurityDisabledException|^Error while executing|^exit code/d
}
