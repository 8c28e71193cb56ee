"""Which flaky tests fail the build."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).with_name("flakes.py")
FAILURE = '<flakyFailure type="java.lang.AssertionError" message="expected 7"/>'
TIMEOUT = '<flakyError type="org.awaitility.core.ConditionTimeoutException" message="not within 1 minute"/>'
PORT_TAKEN = '<flakyError type="java.net.BindException" message="Address already in use"/>'


def run(class_name: str, method: str, attempt: str) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        (root / "docs/internals").mkdir(parents=True)
        (root / "docs/internals/testing.md").write_text("*Tests.* `ShardLogTest`", encoding="utf-8")
        reports = root / "module/target/failsafe-full-reports"
        reports.mkdir(parents=True)
        case = f'<testcase classname="io.millrace.{class_name}" name="{method}">{attempt}</testcase>'
        (reports / "TEST-one.xml").write_text(f"<testsuite>{case}</testsuite>", encoding="utf-8")
        return subprocess.run([sys.executable, SCRIPT, root], capture_output=True, text=True, check=False)


class FlakesTest(unittest.TestCase):
    def test_fails_for_a_check_of_loss_duplicates_order_or_rights(self) -> None:
        for class_name, method, attempt in [
            ("it.CrashIT", "restarts", FAILURE),
            ("it.ClusterIT", "restarts", TIMEOUT),
            ("storage.ShardLogTest$Nested", "appends(long)[3]", FAILURE),
            ("broker.access.ChangeTest", "applies", FAILURE),
            ("kafka.AclTest", "", TIMEOUT),
            ("amqp.ExchangeTest", "losesNoMessage", FAILURE),
        ]:
            with self.subTest(class_name):
                result = run(class_name, method, attempt)
                self.assertEqual(result.returncode, 1)
                self.assertIn(f"FAILED  io.millrace.{class_name}#{method}", result.stdout)

    def test_lists_other_flakes(self) -> None:
        for class_name, method, attempt in [
            ("cli.OutputTest", "closesTheBorder", FAILURE),
            ("it.ConsoleIT", "worksInABrowser", TIMEOUT),
            ("it.CrashIT", "restarts", PORT_TAKEN),
        ]:
            with self.subTest(class_name):
                result = run(class_name, method, attempt)
                self.assertEqual(result.returncode, 0)
                self.assertIn(f"flaky   io.millrace.{class_name}#{method}", result.stdout)

    def test_passes_without_flakes(self) -> None:
        self.assertEqual(run("it.CrashIT", "restarts", "").returncode, 0)


if __name__ == "__main__":
    unittest.main()
