package io.millrace.kafka.api.security;

import io.millrace.broker.access.Rule;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Stores ACLs as rules, all that are valid in one step. */
record CreateAcls(KafkaCore core) implements Api.Handler<CreateAclsRequestData> {
    @Override
    public CompletableFuture<CreateAclsResponseData> answer(CreateAclsRequestData request, Call call) {
        return KafkaCore.run(core.calls(), () -> {
            List<AclCreationResult> results = new ArrayList<>();
            List<AclCreationResult> accepted = new ArrayList<>();
            List<Rule> rules = new ArrayList<>();
            for (AclCreation wanted : request.creations()) {
                AclCreationResult result = new AclCreationResult();
                results.add(result);
                try {
                    rules.add(Acls.rule(acl(wanted), call.caller().namespace()));
                    accepted.add(result);
                } catch (IllegalArgumentException e) {
                    result.setErrorCode(KafkaError.INVALID_REQUEST).setErrorMessage(e.getMessage());
                }
            }
            try {
                core.core().logins().admin().changeRules(call.caller(), rules, List.of());
            } catch (FaultException e) {
                short error = AccessFaults.code(e.fault(), core.core().clientLogins());
                (error == KafkaError.CLUSTER_AUTHORIZATION_FAILED ? results : accepted)
                        .forEach(result -> result.setErrorCode(error)
                                .setErrorMessage(e.fault().message()));
            }
            return new CreateAclsResponseData().setResults(results);
        });
    }

    private static AclBinding acl(AclCreation wanted) {
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.fromCode(wanted.resourceType()),
                        wanted.resourceName(),
                        PatternType.fromCode(wanted.resourcePatternType())),
                new AccessControlEntry(
                        wanted.principal(),
                        wanted.host(),
                        AclOperation.fromCode(wanted.operation()),
                        AclPermissionType.fromCode(wanted.permissionType())));
    }
}
