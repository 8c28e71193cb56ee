package io.millrace.kafka.api.security;

import io.millrace.broker.access.Rule;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Deletes the rules whose ACLs match a filter. It does not see rules that Kafka does not know, or those of other namespaces. */
record DeleteAcls(KafkaCore core) implements Api.Handler<DeleteAclsRequestData> {
    @Override
    public CompletableFuture<DeleteAclsResponseData> answer(DeleteAclsRequestData request, Call call) {
        return KafkaCore.run(
                core.calls(),
                () -> new DeleteAclsResponseData()
                        .setFilterResults(request.filters().stream()
                                .map(filter -> delete(call, filter(filter)))
                                .toList()));
    }

    private static AclBindingFilter filter(DeleteAclsFilter wanted) {
        return new AclBindingFilter(
                new ResourcePatternFilter(
                        ResourceType.fromCode(wanted.resourceTypeFilter()),
                        wanted.resourceNameFilter(),
                        PatternType.fromCode(wanted.patternTypeFilter())),
                new AccessControlEntryFilter(
                        wanted.principalFilter(),
                        wanted.hostFilter(),
                        AclOperation.fromCode(wanted.operation()),
                        AclPermissionType.fromCode(wanted.permissionType())));
    }

    private DeleteAclsFilterResult delete(Call call, AclBindingFilter filter) {
        DeleteAclsFilterResult result = new DeleteAclsFilterResult();
        List<Rule> rules = new ArrayList<>();
        try {
            for (Rule rule : core.core().logins().admin().rules(call.caller())) {
                AclBinding acl = Acls.of(rule);
                if (acl != null && rule.namespace().equals(call.caller().namespace()) && filter.matches(acl)) {
                    rules.add(rule);
                    result.matchingAcls().add(deleted(acl));
                }
            }
            core.core().logins().admin().changeRules(call.caller(), List.of(), rules);
            return result;
        } catch (FaultException e) {
            return new DeleteAclsFilterResult()
                    .setErrorCode(AccessFaults.code(e.fault(), core.core().clientLogins()))
                    .setErrorMessage(e.fault().message());
        }
    }

    private static DeleteAclsMatchingAcl deleted(AclBinding acl) {
        return new DeleteAclsMatchingAcl()
                .setResourceType(acl.pattern().resourceType().code())
                .setResourceName(acl.pattern().name())
                .setPatternType(acl.pattern().patternType().code())
                .setPrincipal(acl.entry().principal())
                .setHost(acl.entry().host())
                .setOperation(acl.entry().operation().code())
                .setPermissionType(acl.entry().permissionType().code());
    }
}
