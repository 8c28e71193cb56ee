package io.millrace.schemas.format;

/** Bounds the work and the recursion of one operation. Once a limit is exceeded, every further step fails. */
public final class Budget {
    private final int maxDepth;
    private final String reason;
    private long steps;
    private int depth;

    /** The reason is reported when the steps are used up. */
    public Budget(long steps, int maxDepth, String reason) {
        this.steps = steps;
        this.maxDepth = maxDepth;
        this.reason = reason;
    }

    public static Budget forEncoding(String json, int maxDepth) {
        long steps = Math.min(500_000 + 50L * json.length(), 10_000_000);
        return new Budget(
                steps, maxDepth, "matching the value with the schema takes too many steps. Simplify one of them");
    }

    public void spend(long count) {
        if (count > steps) {
            steps = -1;
            throw new ProblemException(reason);
        }
        steps -= count;
    }

    public void enter() {
        if (++depth > maxDepth) {
            steps = -1;
            throw new ProblemException("the nesting exceeds " + maxDepth + " levels");
        }
    }

    public void leave() {
        depth--;
    }

    public boolean isExceeded() {
        return steps < 0;
    }
}
