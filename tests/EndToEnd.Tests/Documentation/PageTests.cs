using System.Diagnostics;
using System.Text.RegularExpressions;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Verifies that every command in the store's documentation produces the documented output. In a <c>```console</c>
/// block, commands start with "$ " and are followed by their output, where "..." matches any text. A page's setup
/// commands are in its HTML comments.
/// </summary>
public sealed partial class PageTests
{
    static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(3);

    public static TheoryData<string> Pages =>
        [
            .. Directory
                .GetFiles(Path.Combine(Repository.Root, "store/docs"), "*.md")
                .Where(page => File.ReadAllText(page).Contains("```console", StringComparison.Ordinal))
                .Select(page => Path.GetRelativePath(Repository.Root, page))
                .Order(StringComparer.Ordinal),
        ];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task The_commands_of_a_documentation_page_produce_the_documented_output(string page)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(10));
        await using var terminal = await Terminal.OpenAsync(timeout.Token);
        var text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, page), timeout.Token);
        var commands = Block().Matches(text).SelectMany(block => Command().Matches(block.Groups[1].Value));
        foreach (var (command, expected) in commands.Select(found => (found.Groups[1].Value, found.Groups[2].Value)))
        {
            var from = Stopwatch.GetTimestamp();
            string actual;
            do actual = await terminal.RunAsync(command, timeout.Token);
            while (
                !MatchesExpected(actual, expected)
                && CanRetry(command, actual)
                && Stopwatch.GetElapsedTime(from) < RetryTimeout
            );
            if (!MatchesExpected(actual, expected))
                Assert.Fail($"{page}:\n$ {command}\n{actual}--- expected:\n{expected}{terminal.ReadLogs()}");
        }
    }

    /// <summary>
    /// Returns whether a command may be retried. Servers take some time to start, and etcd adds a member only after all
    /// existing members have been connected for five seconds.
    /// </summary>
    static bool CanRetry(string command, string actual) =>
        ReadOnlyCommand().IsMatch(command)
        || actual.Contains("etcdserver: unhealthy cluster", StringComparison.Ordinal);

    static bool MatchesExpected(string actual, string expected) =>
        Regex.IsMatch(
            Trimmed(actual),
            $"^{string.Join(".*", Trimmed(expected).Split("...").Select(Regex.Escape))}$",
            RegexOptions.Singleline
        );

    static string Trimmed(string text) =>
        string.Join('\n', text.Split('\n').Select(line => line.TrimEnd())).TrimEnd('\n');

    [GeneratedRegex(@"^```console\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    /// <summary>
    /// Matches a command and its output, up to the next "$ " prompt. The command may have backslash continuation lines.
    /// </summary>
    [GeneratedRegex(@"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"^(curl|store standby status|etcdctl (--endpoints \S+ )?endpoint)")]
    private static partial Regex ReadOnlyCommand();
}
