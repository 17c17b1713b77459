using Store.Protocol;
using YamlDotNet.Core;

namespace Store.Config;

/// <summary>
/// Reads <c>--config-file</c> in etcd's YAML format. Keys are flag names, except in a few nested sections. As in etcd,
/// all other flags and environment variables are ignored when a configuration file is used.
/// </summary>
static class ConfigFile
{
    /// <summary>Describes a nested section of the file.</summary>
    /// <param name="Name">The full path of the section, such as "discovery-config.client".</param>
    /// <param name="Prefix">The prefix that turns a key of this section into a flag name.</param>
    /// <param name="Aliases">
    /// The keys that map to differently named flags. An empty flag name marks a key that etcd also ignores.
    /// </param>
    sealed record Section(string Name, string Prefix, params (string Key, string Flag)[] Aliases)
    {
        public string FlagNameOf(string key) =>
            Aliases.FirstOrDefault(alias => alias.Key == key).Flag
            ?? (key.StartsWith(Prefix, StringComparison.Ordinal) ? key : Prefix + key);
    }

    /// <param name="Name">The full path of the key, in lowercase.</param>
    sealed record Entry(string Name, string FlagName, ConfigNode Node)
    {
        /// <summary>Whether a top-level key may exist only to define an anchor, as in "x-tls: &amp;tls".</summary>
        public bool IsTemplate => Node.IsAliased && !Name.Contains('.', StringComparison.Ordinal);

        public string Describe(string path) => $"--config-file {path}: {Name} at line {Node.Line}";
    }

    const string None = "";

    static readonly Section TopLevel = new(
        Name: "",
        Prefix: "",
        ("experimental-snapshot-catch-up-entries", "experimental-snapshot-catchup-entries")
    );

    static readonly Section[] Sections =
    [
        new(
            "client-transport-security",
            "",
            ("allowed-cn", TlsFlags.ClientNames),
            ("allowed-hostname", "client-cert-allowed-hostname"),
            ("crl-file", "client-crl-file"),
            ("skip-client-san-verification", None)
        ),
        new(
            "peer-transport-security",
            "peer-",
            ("allowed-cn", "peer-cert-allowed-cn"),
            ("allowed-hostname", "peer-cert-allowed-hostname")
        ),
        new("socket-options", "socket-"),
        new("discovery-config", "discovery-"),
        new("discovery-config.client", "discovery-"),
        new("discovery-config.client.secure", "discovery-"),
        new("discovery-config.client.auth", "discovery-", ("username", "discovery-user")),
    ];

    /// <summary>
    /// The keywords that identify security settings. The name of every access control setting contains one of them.
    /// </summary>
    static readonly string[] SecurityKeywords =
    [
        "secur",
        "cert",
        "tls",
        "auth",
        "cipher",
        "trusted",
        "crl",
        "cors",
        "whitelist",
    ];

    /// <summary>Returns each setting in the file as a flag and a value in that flag's syntax.</summary>
    /// <param name="notices">
    /// Receives a warning for each ignored key. etcd accepts unknown keys, and sample files contain keys from obsolete
    /// versions.
    /// </param>
    /// <exception cref="ConfigurationException">
    /// The file is unreadable or malformed, or contains an unknown security setting. Ignoring such a setting could
    /// admit clients that it was meant to reject.
    /// </exception>
    public static IEnumerable<(Flag Flag, string Value)> Read(string path, ICollection<string> notices)
    {
        var entries = Root(path) is { } root
            ? Flatten(TopLevel, root).Where(entry => entry.FlagName != None).ToList()
            : [];
        foreach (var entry in entries)
        {
            if (entry.FlagName is "ca-file" or "peer-ca-file")
                HandleObsoleteCAFile(path, entry, entries, notices);
            else if (
                !FlagTable.ByName.TryGetValue(entry.FlagName, out var flag)
                || entry.FlagName is "config-file" or "version" or "help"
            )
                HandleUnknownKey(path, entry, notices);
            else if (Value(path, entry, flag) is { Length: > 0 } value)
                yield return (flag, value);
        }
    }

    /// <summary>
    /// Lists the keys of a section, with the one that takes effect last. etcd ignores the case of keys, and applies
    /// them in ordinal order. Sections follow the other keys, because etcd reads their settings nowhere else.
    /// </summary>
    static IEnumerable<Entry> Flatten(Section section, ConfigMapping content)
    {
        var nested = new List<Entry>();
        foreach (var (written, node) in content.Entries.OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            var key = written.ToLowerInvariant();
            var name = section.Name.Length == 0 ? key : $"{section.Name}.{key}";
            var inner = Sections.FirstOrDefault(known => known.Name == name);
            if (inner is not null && node is ConfigMapping mapping)
                nested.AddRange(Flatten(inner, mapping));
            else if (inner is null || !node.IsEmpty)
                yield return new(name, section.FlagNameOf(key), node);
        }

        foreach (var entry in nested)
            yield return entry;
    }

    /// <summary>etcd ignores ca-file. Without its successor, the member would admit any client.</summary>
    static void HandleObsoleteCAFile(string path, Entry entry, List<Entry> all, ICollection<string> notices)
    {
        var successor = entry.FlagName.Replace("ca-file", "trusted-ca-file", StringComparison.Ordinal);
        var isReplaced = all.Exists(other => other.FlagName == successor && !other.Node.IsEmpty);
        if (!isReplaced && !entry.Node.IsEmpty && IsSecuritySetting(entry))
            throw new ConfigurationException(
                $"{entry.Describe(path)} is obsolete and does not verify certificates; rename it to trusted-ca-file,"
                    + " or remove it"
            );
        notices.Add($"{entry.Describe(path)} is obsolete and was ignored; only trusted-ca-file has an effect");
    }

    static void HandleUnknownKey(string path, Entry entry, ICollection<string> notices)
    {
        var hint = FlagTable.Nearest(entry.FlagName) is { } nearest ? $"; did you mean {nearest}?" : "";
        if (!entry.Node.IsEmpty && IsSecuritySetting(entry))
            throw new ConfigurationException(
                $"{entry.Describe(path)} is an unknown security setting; refusing to start{hint}"
            );
        notices.Add($"{entry.Describe(path)} is unknown and was ignored{hint}");
    }

    /// <summary>Returns whether the name looks like a security setting, allowing for up to two typos.</summary>
    static bool IsSecuritySetting(Entry entry)
    {
        var known = Sections.Select(section => section.Name).Concat(FlagTable.All.Select(flag => flag.Name));
        var intended = Spelling.Nearest(entry.Name, known, maxEdits: 2) ?? "";
        return SecurityKeywords.Any(word =>
            intended.Contains(word, StringComparison.Ordinal)
            || (!entry.IsTemplate && entry.Name.Contains(word, StringComparison.Ordinal))
        );
    }

    static ConfigMapping? Root(string path)
    {
        try
        {
            using var text = new StreamReader(path);
            return ConfigParser.Parse(text) switch
            {
                null or { IsEmpty: true } => null,
                ConfigMapping root => root,
                _ => throw new ConfigurationException(
                    $"--config-file {path} must contain a YAML mapping, such as \"name: s1\""
                ),
            };
        }
        catch (YamlException exception)
        {
            throw new ConfigurationException(
                $"--config-file {path} has invalid YAML at line {exception.Start.Line}: {exception.Message}"
            );
        }
        // YamlDotNet reports some syntax errors with these exception types, which carry no position.
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException)
        {
            throw new ConfigurationException(
                $"--config-file {path} is not valid YAML; check its brackets and indentation"
            );
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"--config-file {path} cannot be read: {exception.Message}");
        }
    }

    /// <summary>
    /// Converts a YAML node to a flag value. Returns an empty string for an empty node, which counts as unset, as in
    /// Go.
    /// </summary>
    static string Value(string path, Entry entry, Flag flag) =>
        entry.Node switch
        {
            { IsEmpty: true } => "",
            ConfigScalar scalar => flag.Kind switch
            {
                FlagKind.Text => scalar.Text,
                FlagKind.Boolean => scalar.AsBoolean(),
                // Go serializes a duration to YAML as a number of nanoseconds.
                FlagKind.Duration when scalar.AsInteger() is { } nanoseconds => nanoseconds + "ns",
                _ => scalar.AsInteger() ?? scalar.Text,
            },
            ConfigList list when list.Items.All(item => item is ConfigScalar) => string.Join(
                ',',
                list.Items.Cast<ConfigScalar>().Select(item => ListItem(path, entry, item))
            ),
            _ => throw new ConfigurationException($"{entry.Describe(path)} must be a value, not a section"),
        };

    /// <summary>Rejects an allowed name that a comma-separated flag would drop or split, and so admit others.</summary>
    static string ListItem(string path, Entry entry, ConfigScalar item) =>
        entry.FlagName.Contains("cert-allowed", StringComparison.Ordinal)
        && (item.IsEmpty || string.IsNullOrWhiteSpace(item.Text) || item.Text.Contains(',', StringComparison.Ordinal))
            ? throw new ConfigurationException($"{entry.Describe(path)} has a name that is empty or contains a comma")
            : item.Text;
}
