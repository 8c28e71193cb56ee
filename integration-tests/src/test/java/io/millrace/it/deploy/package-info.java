/** Tests of the packages, the image and the chart on real systemd, Docker and Kubernetes. */
@NullMarked
package io.millrace.it.deploy;

import org.jspecify.annotations.NullMarked;
