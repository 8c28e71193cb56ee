/** The object store in S3. Only this package uses the AWS SDK. */
@NullMarked
package io.millrace.objects.s3;

import org.jspecify.annotations.NullMarked;
