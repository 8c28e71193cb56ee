package io.millrace.schemas.format;

/** Ends a recursive traversal, and collects the path of the field while the stack unwinds. Each format converts it to a checked exception or a message. */
public final class ProblemException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private transient Problem problem;

    public ProblemException(String reason) {
        super(null, null, false, false);
        problem = new Problem(reason);
    }

    public ProblemException within(String parent) {
        problem = problem.within(parent);
        return this;
    }

    @Override
    public String getMessage() {
        return problem.message();
    }
}
