package io.millrace.it.arch;

import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Follows calls through the main code. A lambda counts as a call of its method, and a call of an interface ends the search. */
final class CallPaths {
    private CallPaths() {}

    /** Returns the shortest path from one of these calls to a goal, if there is any that avoids the harmless methods. */
    static Optional<String> find(
            Stream<JavaCodeUnitAccess<?>> calls, Predicate<JavaCodeUnit> isGoal, Predicate<JavaCodeUnit> isHarmless) {
        Map<JavaCodeUnit, String> paths = new HashMap<>();
        Queue<JavaCodeUnit> open = new ArrayDeque<>();
        calls.forEach(call -> follow(call, name(call.getOrigin()), paths, open));
        for (JavaCodeUnit method = open.poll(); method != null; method = open.poll()) {
            String path = paths.getOrDefault(method, "");
            if (isGoal.test(method)) {
                return Optional.of(path);
            }
            if (!isHarmless.test(method)) {
                callsOf(method).forEach(call -> follow(call, path, paths, open));
            }
        }
        return Optional.empty();
    }

    static Stream<JavaCodeUnitAccess<?>> callsOf(JavaCodeUnit method) {
        return Stream.concat(method.getCallsFromSelf().stream(), method.getCodeUnitReferencesFromSelf().stream());
    }

    private static void follow(
            JavaCodeUnitAccess<?> call, String path, Map<JavaCodeUnit, String> paths, Queue<JavaCodeUnit> open) {
        call.getTarget().resolveMember().ifPresent(target -> {
            if (target.getOwner().getPackageName().startsWith("io.millrace")
                    && paths.putIfAbsent(target, path + " > " + name(target)) == null) {
                open.add(target);
            }
        });
    }

    static String name(JavaCodeUnit method) {
        return method.getOwner().getSimpleName() + "." + method.getName();
    }
}
