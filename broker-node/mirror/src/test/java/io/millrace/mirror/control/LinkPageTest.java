package io.millrace.mirror.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LinkPageTest {
    private final DescribeLinkRequest.Builder request = DescribeLinkRequest.newBuilder();

    private static SourceTopic pending(String name) {
        return Links.source(name, null, 1, 0, null);
    }

    private List<LinkDescription> pages(ClusterImage image, SourceCluster source) {
        LinkView view = LinkView.initial(0).withTopics(source, Map.of(), Map.of());
        List<LinkDescription> pages = new ArrayList<>();
        while (true) {
            LinkDescription page = new LinkReport(Links.LINK, view, Map.of(), 0)
                    .describe(image, LinkPage.of(Links.LINK, image, source, request.build()), true);
            pages.add(page);
            if (!page.getHasMore()) {
                return pages;
            }
            request.setAfter(page.getTopics(page.getTopicsCount() - 1).getName());
        }
    }

    private static List<String> names(LinkDescription page) {
        return page.getTopicsList().stream().map(MirrorTopic::getName).toList();
    }

    @Test
    void pagesHaveCreatedAndPendingTopicsInTheOrderOfTheirNames() {
        SourceCluster source = Links.cluster(pending("a"), pending("b"), Links.ORDERS, pending("z"));
        request.setPageSize(2);
        assertThat(pages(Links.mirroring(Links.ORDERS), source))
                .map(LinkPageTest::names)
                .containsExactly(List.of("a", "b"), List.of("orders", "z"));
    }

    @Test
    void aPageIsLimitedWhateverTheRequestAsksFor() {
        SourceCluster source = Links.cluster(
                IntStream.range(0, 2_500).mapToObj(i -> pending("t" + i)).toArray(SourceTopic[]::new));
        for (int pageSize : new int[] {0, -1, Integer.MAX_VALUE}) {
            request.setPageSize(pageSize).clearAfter();
            assertThat(pages(Links.mirroring(Links.ORDERS), source))
                    .map(LinkDescription::getTopicsCount)
                    .containsExactly(1_000, 1_000, 501);
        }
    }

    @Test
    void aLargeTopicHasItsOwnPageThatExplainsOnlyTheFirstProblems() {
        SourceTopic large = Links.source("orders", Links.SOURCE_ID, LinkPage.MAX_PARTITIONS + 1, 3, null);
        List<LinkDescription> pages = pages(Links.mirroring(large), Links.cluster(pending("a"), large, pending("z")));

        assertThat(pages).map(LinkPageTest::names).containsExactly(List.of("a"), List.of("orders"), List.of("z"));
        assertThat(pages.get(1).getTopics(0).getPartitionsList())
                .hasSize(large.partitions())
                .noneMatch(one -> one.getProblem().isEmpty())
                .filteredOn(one -> one.getProblem().contains("no leader"))
                .hasSize(LinkReport.MAX_EXPLAINED_PARTITIONS);
    }

    @Test
    void aRequestMayNameOneTopic() {
        ClusterImage image = Links.mirroring(Links.ORDERS);
        SourceCluster source = Links.cluster(pending("a"), Links.ORDERS);
        request.setTopic("a");
        assertThat(pages(image, source)).map(LinkPageTest::names).containsExactly(List.of("a"));
        request.setTopic("b");
        assertThatThrownBy(() -> pages(image, source)).hasMessageContaining("has no topic b");
    }
}
