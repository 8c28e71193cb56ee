package io.millrace.client.transport;

import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.AlterLinkRequest;
import io.millrace.v1.CreateLinkRequest;
import io.millrace.v1.DeleteLinkRequest;
import io.millrace.v1.DeleteLinkResponse;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.LinkInfo;
import io.millrace.v1.ListLinksRequest;
import io.millrace.v1.ListLinksResponse;
import io.millrace.v1.MirrorServiceGrpc;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.PromoteTopicsResponse;
import io.millrace.v1.SetTopicReadOnlyRequest;
import io.millrace.v1.SetTopicReadOnlyResponse;
import io.millrace.v1.VerifyMirrorRequest;
import io.millrace.v1.VerifyMirrorResponse;

/** The calls of mirroring. Those that wait for the source are sent once, so that one attempt has the whole timeout. */
public final class MirrorCalls {
    public static final Unary<CreateLinkRequest, LinkDescription> CREATE =
            Unary.once(MirrorServiceGrpc.getCreateLinkMethod());
    public static final Unary<ListLinksRequest, ListLinksResponse> LIST =
            Unary.repeatable(MirrorServiceGrpc.getListLinksMethod());
    public static final Unary<DescribeLinkRequest, LinkDescription> DESCRIBE =
            Unary.repeatable(MirrorServiceGrpc.getDescribeLinkMethod());
    public static final Unary<AlterLinkRequest, LinkInfo> ALTER = Unary.once(MirrorServiceGrpc.getAlterLinkMethod());
    public static final Unary<DeleteLinkRequest, DeleteLinkResponse> DELETE =
            Unary.once(MirrorServiceGrpc.getDeleteLinkMethod());
    public static final Unary<PromoteTopicsRequest, PromoteTopicsResponse> PROMOTE =
            Unary.once(MirrorServiceGrpc.getPromoteTopicsMethod());
    public static final Unary<PromoteTopicsRequest, PromoteTopicsResponse> FAIL_OVER =
            Unary.once(MirrorServiceGrpc.getFailOverTopicsMethod());
    public static final Unary<VerifyMirrorRequest, VerifyMirrorResponse> VERIFY =
            Unary.once(MirrorServiceGrpc.getVerifyMirrorMethod());
    public static final Unary<SetTopicReadOnlyRequest, SetTopicReadOnlyResponse> SET_READ_ONLY =
            Unary.repeatable(AdminServiceGrpc.getSetTopicReadOnlyMethod());

    private MirrorCalls() {}
}
