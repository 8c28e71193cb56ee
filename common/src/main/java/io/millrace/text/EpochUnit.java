package io.millrace.text;

import java.math.BigDecimal;
import java.util.Locale;

/** The unit of a Unix time. */
public enum EpochUnit {
    SECONDS(0),
    MILLISECONDS(3),
    MICROSECONDS(6),
    NANOSECONDS(9);

    private final int digits;

    EpochUnit(int digits) {
        this.digits = digits;
    }

    BigDecimal seconds(BigDecimal number) {
        return number.movePointLeft(digits);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
