package io.millrace.broker.process;

/**
 * Whether the CPUs count as busy. Pure.
 *
 * <p>Pacing, which this turns on, itself lowers the usage. So the state ends at a much lower usage than it begins, and
 * only after a longer time. A single peak, such as a garbage collection, does not begin it.
 *
 * @param contrary the number of consecutive samples that contradict the state
 */
public record CpuPressure(boolean isBusy, int contrary) {
    /** A broker that starts is busy. */
    public static final CpuPressure INITIAL = new CpuPressure(true, 0);

    private static final double BUSY_USAGE = 0.8;
    private static final double CALM_USAGE = 0.5;
    private static final int SAMPLES_UNTIL_BUSY = 2;
    private static final int SAMPLES_UNTIL_CALM = 10;

    /** @param usage of the CPUs since the previous sample, from 0 to 1 */
    public CpuPressure after(double usage) {
        boolean isContrary = isBusy ? usage < CALM_USAGE : usage >= BUSY_USAGE;
        if (!isContrary) {
            return new CpuPressure(isBusy, 0);
        }
        return contrary + 1 < (isBusy ? SAMPLES_UNTIL_CALM : SAMPLES_UNTIL_BUSY)
                ? new CpuPressure(isBusy, contrary + 1)
                : new CpuPressure(!isBusy, 0);
    }
}
