using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Testing;

/// <summary>
/// Limits test discovery to <see cref="Selection.Current"/>. Unlike a filter on the command line, this also applies to
/// a plain <c>dotnet test</c> and in an IDE. A test that no tier would run fails in every tier.
/// </summary>
public sealed class TieredFramework : XunitTestFramework
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer(((XunitTestFrameworkDiscoverer)base.CreateDiscoverer(assembly)).TestAssembly);

    sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        readonly Selection selection = Selection.Current;

        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod,
            ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback
        ) => base.FindTestsForMethod(testMethod, discoveryOptions, test =>
            {
                if (test.Explicit || !Selection.IsCovered(test.Traits))
                    return discoveryCallback(Uncovered(testMethod, test));
                return selection.Contains(test.Traits) ? discoveryCallback(test) : ValueTask.FromResult(true);
            });

        static ExecutionErrorTestCase Uncovered(IXunitTestMethod method, ITestCase test) =>
            new(
                method,
                test.TestCaseDisplayName,
                test.UniqueID,
                test.SourceFilePath,
                test.SourceLineNumber,
                "No tier runs this test. Use [Tier2] or [Soak] instead of Explicit or a hand-written trait."
            );
    }
}
