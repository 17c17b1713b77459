using Xunit.Sdk;
using Xunit.v3;

namespace Kubernetes.Tests;

/// <summary>
/// Orders tests by name, so that they run in the same order on every machine. The default order depends on a hash of
/// the assembly path. With that order, state left behind in a shared cluster would affect different tests in different
/// checkouts.
/// </summary>
sealed class NameOrderer : ITestCollectionOrderer, ITestClassOrderer, ITestMethodOrderer, ITestCaseOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [
            .. testCollections.OrderBy(
                collection => WithoutId(collection.TestCollectionDisplayName),
                StringComparer.Ordinal
            ),
        ];

    public IReadOnlyCollection<T?> OrderTestClasses<T>(IReadOnlyCollection<T?> testClasses)
        where T : ITestClass => [.. testClasses.OrderBy(type => type?.TestClassName, StringComparer.Ordinal)];

    public IReadOnlyCollection<T?> OrderTestMethods<T>(IReadOnlyCollection<T?> testMethods)
        where T : ITestMethod => [.. testMethods.OrderBy(method => method?.MethodName, StringComparer.Ordinal)];

    public IReadOnlyCollection<T> OrderTestCases<T>(IReadOnlyCollection<T> testCases)
        where T : ITestCase => [.. testCases.OrderBy(test => test.TestCaseDisplayName, StringComparer.Ordinal)];

    /// <summary>
    /// Removes the hash from a name such as "Test collection for Kubernetes.Tests.UndoTests (id: 3f...)".
    /// </summary>
    static string WithoutId(string name) => name.Split(" (id:")[0];
}
