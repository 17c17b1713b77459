using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Config;

/// <summary>
/// Flags as given: command line or variables, ETCD_ ones before STORE_ ones, before defaults. A setting that has both a
/// flag and a variable is refused.
/// </summary>
sealed class FlagValues
{
    readonly Dictionary<string, string> given = new(StringComparer.Ordinal);
    readonly List<string> notices = [];

    FlagValues() { }

    /// <summary>
    /// Takes the forms that Go's flag package takes: -name value, --name value, --name=value; a boolean stands alone or
    /// with =value.
    /// </summary>
    /// <exception cref="ConfigurationException">A flag is unknown, or its value is missing or malformed.</exception>
    public static FlagValues Parse(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        var values = new FlagValues();
        values.ReadArguments(arguments);
        values.ReadEnvironment(environment);
        if (values["config-file"].Text is { Length: > 0 } path && !values["version"].IsSet && !values["help"].IsSet)
            values.ReadFile(path);
        foreach (var (name, value) in values.given)
        {
            var flag = FlagTable.ByName[name];
            if (flag.NotYet is { } feature && value != flag.Default)
                throw new ConfigurationException(
                    $"--{name} {value} is not supported by this version yet ({feature}); remove the flag"
                );
        }

        return values;
    }

    /// <summary>What the user should know but does not keep the member from starting; one line each.</summary>
    public IReadOnlyList<string> Notices => notices;

    public void Notice(string notice) => notices.Add(notice);

    public bool FromFile { get; private set; }

    /// <summary>If a flag is given under both its name and its old name, the current name wins.</summary>
    public FlagValue this[string name] =>
        new(
            FlagTable.ByName[name],
            given.GetValueOrDefault(name) ?? given.GetValueOrDefault("experimental-" + name),
            notices
        );

    /// <summary>The given flags, under their current names.</summary>
    HashSet<string> GivenNames => [.. given.Keys.Select(name => FlagTable.ByName[name].NewName ?? name)];

    /// <summary>
    /// As in etcd, a variable that a flag would hide is an error: one of the two was forgotten, and nobody can tell
    /// which.
    /// </summary>
    void ReadEnvironment(Func<string, string?> environment)
    {
        string[] prefixes = ["ETCD_", "STORE_"];
        // Beside a file neither counts, and nobody minds what they say.
        var hasFile =
            given.ContainsKey("config-file")
            || prefixes.Any(prefix => environment(prefix + "CONFIG_FILE") is { Length: > 0 });
        var onCommandLine = GivenNames;
        foreach (var flag in FlagTable.Settings)
        {
            foreach (var prefix in prefixes)
            {
                var variable = prefix + flag.EnvironmentName;
                if (environment(variable) is not { Length: > 0 } value)
                    continue;
                if (hasFile)
                {
                    given.TryAdd(flag.NewName ?? flag.Name, value);
                    break;
                }
                if (onCommandLine.Contains(flag.NewName ?? flag.Name))
                    throw new ConfigurationException(
                        "conflicting environment variable is shadowed by corresponding command-line flag"
                            + $" (either unset environment variable or disable flag): {variable}"
                    );
                Set(flag, value, variable);
                break;
            }
        }
    }

    void ReadFile(string path)
    {
        var ignored = GivenNames.Where(name => name != "config-file").Order(StringComparer.Ordinal).ToArray();
        if (ignored.Length > 0)
            notices.Add(
                $"--config-file {path} is all that counts; these are ignored: --{string.Join(", --", ignored)}"
            );
        given.Clear();
        foreach (var (flag, value) in ConfigFile.Read(path, notices))
            Set(flag, value, $"{flag.Name} in {path}");
        FromFile = true;
    }

    void ReadArguments(IReadOnlyList<string> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var argument = arguments[i];
            var name =
                argument.StartsWith("--", StringComparison.Ordinal) ? argument[2..]
                : argument.StartsWith('-') ? argument[1..]
                : "";
            if (name.Length == 0)
                throw new ConfigurationException($"'{argument}' is not a valid flag; see --help");

            string? value = null;
            if (name.IndexOf('=', StringComparison.Ordinal) is >= 0 and var equals)
                (name, value) = (name[..equals], name[(equals + 1)..]);
            if (name == "h")
                name = "help";
            if (!FlagTable.ByName.TryGetValue(name, out var flag))
                throw Unknown(name);
            if (value is null && flag.Kind == FlagKind.Boolean)
                value = "true";
            if (value is null && ++i < arguments.Count)
                value = arguments[i];
            Set(flag, value ?? throw new ConfigurationException($"--{name} needs a value"), "--" + name);
        }
    }

    void Set(Flag flag, string value, string source)
    {
        var (valid, form) = flag.Kind switch
        {
            FlagKind.Boolean => (FlagSyntax.Boolean(value) is not null, "true or false"),
            FlagKind.Number => (FlagSyntax.Number(value) is not null, "a whole number"),
            FlagKind.Duration => (GoDuration.Parse(value) is not null, "a duration such as 500ms, 5s or 1h30m"),
            FlagKind.Size => (FlagSyntax.Size(value) is not null, "a size such as 512MiB or 2GiB"),
            _ => (true, ""),
        };
        if (!valid)
            throw new ConfigurationException($"invalid value \"{value}\" for {source}: expected {form}");
        // As in etcd, --feature-gates accumulates. Of other repeated flags, the last one wins.
        given[flag.Name] =
            flag.Name == FeatureGates.Flag && given.TryGetValue(flag.Name, out var before)
                ? $"{before},{value}"
                : value;
    }

    static ConfigurationException Unknown(string name) =>
        new ConfigurationException(
            FlagTable.Nearest(name) is { } nearest
                ? $"unknown flag --{name}; did you mean --{nearest}?"
                : $"unknown flag --{name}; see --help"
        );
}
