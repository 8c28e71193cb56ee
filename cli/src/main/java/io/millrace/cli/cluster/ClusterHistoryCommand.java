package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.FigureHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cluster history}: the last hour of a broker's metrics, each as one line of bars. */
@Command(
        name = "history",
        header = "Show a broker's metrics for the last hour.",
        description = "Shows the metrics of the broker that handles the request. Topic, group and queue"
                + " metrics cover only the partitions and groups that this broker leads.",
        footer = {
            "",
            "Examples:",
            "  millrace cluster history",
            "  millrace cluster history group.lag.records --of billing",
            "  millrace cluster history --bootstrap broker-2:7070 -o json"
        })
final class ClusterHistoryCommand extends ListingCommand {
    private static final String BARS = "▁▂▃▄▅▆▇█";
    private static final int WIDTH = 40;

    @Parameters(
            arity = "0..*",
            paramLabel = "METRIC",
            description = "Metric name, such as broker.force.p99.seconds. Default: all metrics.")
    private List<String> figures = new ArrayList<>();

    @Option(names = "--of", paramLabel = "NAME", description = "Show only the metrics of this topic, group or queue.")
    private List<String> of = new ArrayList<>();

    @Override
    protected ExitCode run(MillraceClient client) {
        FigureHistory history = client.admin().history(figures, of);
        if (isForScripts()) {
            printValue(history);
            return ExitCode.OK;
        }
        print("broker  " + history.broker());
        print("");
        Table table = new Table("METRIC", "RESOURCE", ">NOW", ">MAX", "LAST HOUR");
        for (FigureHistory.Series one : history.series()) {
            List<Double> values = one.values();
            double most = most(values);
            table.row(
                    one.figure(),
                    one.of().isEmpty() ? "-" : one.of(),
                    figure(values.isEmpty() ? Double.NaN : values.get(values.size() - 1)),
                    figure(most),
                    bars(values, most));
        }
        print(table);
        return ExitCode.OK;
    }

    private static double most(List<Double> values) {
        return values.stream()
                .filter(value -> !value.isNaN())
                .mapToDouble(Double::doubleValue)
                .max()
                .orElse(Double.NaN);
    }

    private static String figure(double value) {
        return Double.isNaN(value)
                ? "-"
                : String.format(
                        Locale.ROOT, Math.abs(value) >= 100 || value == Math.rint(value) ? "%,.0f" : "%.4f", value);
    }

    /** Returns bars that each show the maximum value of their interval. */
    static String bars(List<Double> values, double most) {
        int count = Math.min(WIDTH, values.size());
        StringBuilder bars = new StringBuilder();
        for (int i = 0; i < count; i++) {
            double value = most(values.subList(i * values.size() / count, (i + 1) * values.size() / count));
            bars.append(
                    Double.isNaN(value)
                            ? ' '
                            : BARS.charAt(most <= 0 ? 0 : (int) Math.round(value / most * (BARS.length() - 1))));
        }
        return bars.toString();
    }
}
