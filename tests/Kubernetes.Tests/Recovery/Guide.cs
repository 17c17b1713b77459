using System.Text.RegularExpressions;

namespace Kubernetes.Tests;

/// <summary>A page, relative to operator/docs, whose commands and manifests the tests run.</summary>
sealed partial record Guide(string Page)
{
    public static readonly Guide Recovery = new("disaster-recovery.md"),
        Backups = new("backup-and-restore.md"),
        Standby = new("standby.md"),
        Shadow = new("shadow.md"),
        Migration = new("migration.md"),
        Chart = new("../../charts/store-cluster/README.md"),
        Runbooks = new("runbooks.md");

    /// <summary>Applies a manifest without a kind, which is a part of the guides' StoreCluster.</summary>
    public const string Patch = "kubectl patch storecluster orders --type merge --patch-file /dev/stdin";

    /// <summary>The page's code blocks and inline commands as shell scripts, in order and without duplicates.</summary>
    public IReadOnlyList<string> Scripts =>
        [
            .. Code()
                .Matches(File.ReadAllText(Repository.At("operator/docs", Page)))
                .Select(ToScript)
                .OfType<string>()
                .Distinct(),
        ];

    /// <summary>Returns the script that equals the text, or else the only one that contains it.</summary>
    public string Find(string text)
    {
        var found = Scripts.Where(script => script.Contains(text, StringComparison.Ordinal)).ToList();
        return found.Contains(text) ? text
            : found is [var only] ? only
            : throw new InvalidOperationException($"{Page} has {found.Count} commands that contain '{text}'");
    }

    static string? ToScript(Match code)
    {
        if (code.Groups["inline"] is { Success: true } inline)
            return Command().IsMatch(inline.Value) ? Whitespace().Replace(inline.Value, " ") : null;
        var indent = code.Groups["indent"].Length;
        var lines = code.Groups["body"]
            .Value.TrimEnd()
            .Split('\n')
            .Select(line => line[Math.Min(indent, line.Length)..]);
        var body = string.Join('\n', lines);
        return code.Groups["language"].Value switch
        {
            "console" => string.Join('\n', Prompted().Matches(body).Select(command => command.Groups["line"].Value)),
            "yaml" when body.StartsWith("apiVersion", StringComparison.Ordinal) =>
                $"kubectl apply -f - <<'END'\n{body}\nEND",
            "yaml" => $"{Patch} <<'END'\n{body}\nEND",
            _ => body,
        };
    }

    [GeneratedRegex(
        @"^(?<indent> *)```(?<language>\w*)\n(?<body>.*?)^ *```$|`(?<inline>[^`]+)`",
        RegexOptions.Multiline | RegexOptions.Singleline,
        1000
    )]
    private static partial Regex Code();

    [GeneratedRegex(@"^(kubectl|helm|curl|etcdctl|store|/app/store|systemctl|openssl)\s|^dmesg", default, 1000)]
    private static partial Regex Command();

    [GeneratedRegex(@"^\$ (?<line>(?:.*\\\n)*.*)", RegexOptions.Multiline, 1000)]
    private static partial Regex Prompted();

    [GeneratedRegex(@"\s+", default, 1000)]
    private static partial Regex Whitespace();
}
