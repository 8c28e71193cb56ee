package io.millrace.kafka.api.security;

import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.AclDescription;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Returns the rules of the client's namespace that Kafka knows, as ACLs. */
record DescribeAcls(KafkaCore core) implements Api.Handler<DescribeAclsRequestData> {
    @Override
    public CompletableFuture<DescribeAclsResponseData> answer(DescribeAclsRequestData request, Call call) {
        AclBindingFilter filter = new AclBindingFilter(
                new ResourcePatternFilter(
                        ResourceType.fromCode(request.resourceTypeFilter()),
                        request.resourceNameFilter(),
                        PatternType.fromCode(request.patternTypeFilter())),
                new AccessControlEntryFilter(
                        request.principalFilter(),
                        request.hostFilter(),
                        AclOperation.fromCode(request.operation()),
                        AclPermissionType.fromCode(request.permissionType())));
        return KafkaCore.run(core.calls(), () -> {
            DescribeAclsResponseData response = new DescribeAclsResponseData();
            try {
                Map<ResourcePattern, List<AclBinding>> found =
                        core.core().logins().admin().rules(call.caller()).stream()
                                .filter(rule ->
                                        rule.namespace().equals(call.caller().namespace()))
                                .map(Acls::of)
                                .filter(Objects::nonNull)
                                .filter(filter::matches)
                                .collect(Collectors.groupingBy(AclBinding::pattern));
                found.forEach((pattern, acls) -> response.resources().add(described(pattern, acls)));
            } catch (FaultException e) {
                response.setErrorCode(AccessFaults.code(e.fault(), core.core().clientLogins()))
                        .setErrorMessage(e.fault().message());
            }
            return response;
        });
    }

    private static DescribeAclsResource described(ResourcePattern pattern, List<AclBinding> acls) {
        return new DescribeAclsResource()
                .setResourceType(pattern.resourceType().code())
                .setResourceName(pattern.name())
                .setPatternType(pattern.patternType().code())
                .setAcls(acls.stream()
                        .map(acl -> new AclDescription()
                                .setPrincipal(acl.entry().principal())
                                .setHost(acl.entry().host())
                                .setOperation(acl.entry().operation().code())
                                .setPermissionType(acl.entry().permissionType().code()))
                        .toList());
    }
}
