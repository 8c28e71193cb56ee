/**
 * The broker's settings: their definitions, their sources (a file, the environment and the command line), and their
 * reference page.
 */
@NullMarked
package io.millrace.broker.config;

import org.jspecify.annotations.NullMarked;
