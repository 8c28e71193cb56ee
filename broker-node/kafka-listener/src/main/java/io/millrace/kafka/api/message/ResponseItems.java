package io.millrace.kafka.api.message;

import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;

/**
 * Creates the items that responses keep in Kafka's keyed collections. Those collections use open addressing, so adding
 * items whose keys have the same hash code takes quadratic time, and clients choose the keys. These items have a hash
 * code that does not depend on their key. A response that contains them can be iterated and written, but not searched.
 */
public final class ResponseItems {
    private ResponseItems() {}

    public static MetadataResponseTopic metadata() {
        return new MetadataResponseTopic() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static CreatableTopicResult createdTopic() {
        return new CreatableTopicResult() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static DeletableTopicResult deletedTopic() {
        return new DeletableTopicResult() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static DeleteRecordsTopicResult trimmedTopic() {
        return new DeleteRecordsTopicResult() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static DeleteRecordsPartitionResult trimmedPartition() {
        return new DeleteRecordsPartitionResult() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static OffsetForLeaderTopicResult epochs() {
        return new OffsetForLeaderTopicResult() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static DescribeTopicPartitionsResponseTopic describedTopic() {
        return new DescribeTopicPartitionsResponseTopic() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static DeletableGroupResult deletedGroup() {
        return new DeletableGroupResult() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static OffsetDeleteResponseTopic deletedOffsetsTopic() {
        return new OffsetDeleteResponseTopic() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static OffsetDeleteResponsePartition deletedOffsetsPartition() {
        return new OffsetDeleteResponsePartition() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static ShareFetchableTopicResponse sharedTopic() {
        return new ShareFetchableTopicResponse() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static ShareAcknowledgeTopicResponse acknowledgedTopic() {
        return new ShareAcknowledgeTopicResponse() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }

    public static AlterShareGroupOffsetsResponseTopic resetTopic() {
        return new AlterShareGroupOffsetsResponseTopic() {
            @Override
            public int hashCode() {
                return System.identityHashCode(this);
            }
        };
    }
}
