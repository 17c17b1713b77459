using System.Runtime.CompilerServices;

namespace Store.Raft.Tests;

/// <summary>
/// Runs the data-driven Raft scenarios in testdata/*.txt. Set STORE_RAFT_REWRITE=1 to write the actual output to the
/// files.
/// </summary>
public sealed class ScriptTests
{
    static readonly bool Rewrite = Environment.GetEnvironmentVariable("STORE_RAFT_REWRITE") == "1";

    public static IEnumerable<TheoryDataRow<string>> Scripts =>
        Directory
            .GetFiles(TestData(), "*.txt")
            .Order(StringComparer.Ordinal)
            .Select(path => new TheoryDataRow<string>(Path.GetFileNameWithoutExtension(path)));

    [Theory]
    [MemberData(nameof(Scripts))]
    public void A_script_produces_its_expected_output(string script)
    {
        var path = Path.Combine(TestData(), script + ".txt");
        var expected = File.ReadAllText(path);
        var actual = Script.Run(expected);
        if (Rewrite)
            File.WriteAllText(path, actual);
        else
            Assert.Equal(expected, actual);
    }

    static string TestData([CallerFilePath] string sourcePath = "") =>
        Path.Combine(Path.GetDirectoryName(sourcePath)!, "..", "testdata");
}
