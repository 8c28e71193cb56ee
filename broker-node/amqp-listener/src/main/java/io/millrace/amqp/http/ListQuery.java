package io.millrace.amqp.http;

import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.name.NamePattern;
import io.millrace.protocol.Faults;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Applies the query parameters that filter, sort, paginate and select columns. Pure. */
record ListQuery(JsonFields query) {
    private static final int PAGE_SIZE = 100;
    private static final int MAX_PAGE_SIZE = 500;
    private static final int MAX_COLUMNS = 100;

    /** Missing values come first, then numbers. */
    private record SortKey<T>(T item, double number, String text) {
        static <T> SortKey<T> of(T item, @Nullable Object value) {
            return value instanceof Number number
                    ? new SortKey<>(item, number.doubleValue(), "")
                    : new SortKey<>(
                            item,
                            value == null ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY,
                            String.valueOf(value));
        }
    }

    ApiResponse one(Map<String, ?> row) {
        return ApiResponse.ok(select(row, columns()));
    }

    /** @param format creates the row of an item, which exists only while it is used */
    <T> ApiResponse list(List<T> items, Function<T, Map<String, ?>> format) {
        return page(filter(items, item -> String.valueOf(format.apply(item).get("name"))), items.size(), format);
    }

    <T> List<T> filter(List<T> items, Function<T, String> name) {
        if (!query.has("name")) {
            return items;
        }
        String part = query.text("name").toLowerCase(Locale.ROOT);
        Predicate<String> matches = query.flag("use_regex", false)
                ? new NamePattern(query.text("name"), true)::isFoundIn
                : text -> text.toLowerCase(Locale.ROOT).contains(part);
        return items.stream().filter(item -> matches.test(name.apply(item))).toList();
    }

    /** @param total the number of items before they were filtered */
    <T> ApiResponse page(List<T> filtered, int total, Function<T, Map<String, ?>> format) {
        List<List<String>> columns = columns();
        List<Object> rows = Lists.transform(sorted(filtered, format), item -> select(format.apply(item), columns));
        if (!query.has("page")) {
            return ApiResponse.ok(rows);
        }
        int page = query.number("page", 1);
        int size = query.number("page_size", PAGE_SIZE);
        if (size < 1 || size > MAX_PAGE_SIZE) {
            throw Faults.invalid("", "'page_size' must be between 1 and " + MAX_PAGE_SIZE + ".");
        }
        int pages = (rows.size() + size - 1) / size;
        if (page < 1 || page > Math.max(1, pages)) {
            throw Faults.invalid("", "'page' must be between 1 and " + Math.max(1, pages) + ".");
        }
        List<Object> items = rows.subList((page - 1) * size, Math.min(rows.size(), page * size));
        return ApiResponse.ok(Map.of(
                "items",
                items,
                "item_count",
                items.size(),
                "filtered_count",
                rows.size(),
                "total_count",
                total,
                "page",
                page,
                "page_size",
                size,
                "page_count",
                pages));
    }

    private <T> List<T> sorted(List<T> items, Function<T, Map<String, ?>> format) {
        List<T> ascending = items;
        if (query.has("sort")) {
            List<String> path = Splitter.on('.').splitToList(query.text("sort"));
            ascending = items.stream()
                    .map(item -> SortKey.of(item, at(format.apply(item), path)))
                    .sorted(Comparator.<SortKey<T>>comparingDouble(SortKey::number)
                            .thenComparing(SortKey::text))
                    .map(SortKey::item)
                    .toList();
        }
        return query.flag("sort_reverse", false) ? Lists.reverse(ascending) : ascending;
    }

    private static @Nullable Object at(Object row, List<String> path) {
        Object value = row;
        for (String key : path) {
            value = value instanceof Map<?, ?> object ? object.get(key) : null;
        }
        return value;
    }

    /** Returns the paths of the columns. An empty path selects everything. */
    private List<List<String>> columns() {
        if (!query.has("columns")) {
            return List.of(List.of());
        }
        List<String> names = Splitter.on(',').splitToList(query.text("columns"));
        if (names.size() > MAX_COLUMNS) {
            throw Faults.invalid("", "'columns' must have at most " + MAX_COLUMNS + " names.");
        }
        return names.stream().map(Splitter.on('.')::splitToList).toList();
    }

    private static Object select(Object value, List<List<String>> paths) {
        if (paths.contains(List.<String>of())) {
            return value;
        }
        if (value instanceof List<?> array) {
            return array.stream()
                    .filter(Objects::nonNull)
                    .map(element -> select(element, paths))
                    .toList();
        }
        if (!(value instanceof Map<?, ?> object)) {
            return value;
        }
        Map<Object, @Nullable Object> selected = new HashMap<>();
        object.forEach((key, field) -> {
            List<List<String>> inner = paths.stream()
                    .filter(path -> path.get(0).equals(key))
                    .map(path -> path.subList(1, path.size()))
                    .toList();
            if (!inner.isEmpty()) {
                selected.put(key, field == null ? null : select(field, inner));
            }
        });
        return selected;
    }
}
