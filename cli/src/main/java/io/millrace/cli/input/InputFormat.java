package io.millrace.cli.input;

/** The format of an input, as the user declares it. */
public enum InputFormat {
    /** Detect the format: one of the JSON forms, or CSV if the file name ends so. */
    AUTO,
    /** An export, whose records are restored whole. The JSON formats detect it. */
    RECORDS,
    /** One JSON value on each line. */
    NDJSON,
    /** JSON values that span several lines, or an array of them. */
    JSON,
    /** CSV with a header, and with commas, semicolons, tabs or bars as separators. */
    CSV,
    /** CSV with tabs as separators. */
    TSV,
    /** Lines of text. */
    LINES
}
