using System.Reflection;
using Xunit;
using Xunit.v3;

namespace Testing;

/// <summary>
/// Adds the log and the exit code of each <see cref="LoggedProcess"/> that a test or its fixtures started to the output
/// of a failed test. Directory.Build.props applies this attribute to every suite.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class ShowProcessesOnFailureAttribute : BeforeAfterTestAttribute
{
    const int MaxProcessesShown = 8;

    /// <summary>The processes with their test collection, whose tests run one at a time and share fixtures.</summary>
    static readonly List<(string Collection, LoggedProcess Process)> Started = [];

    static string? Collection => TestContext.Current.TestCollection?.UniqueID;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => ForgetDisposed();

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
            foreach (var process in OfCollection().TakeLast(MaxProcessesShown))
                TestContext.Current.TestOutputHelper?.WriteLine(process.Describe());
        ForgetDisposed();
    }

    internal static void Register(LoggedProcess process)
    {
        lock (Started)
            if (Collection is { } collection)
                Started.Add((collection, process));
    }

    static List<LoggedProcess> OfCollection()
    {
        lock (Started)
            return [.. Started.Where(each => each.Collection == Collection).Select(each => each.Process)];
    }

    static void ForgetDisposed()
    {
        lock (Started)
            Started.RemoveAll(each => each.Collection == Collection && each.Process.IsDisposed);
    }
}
