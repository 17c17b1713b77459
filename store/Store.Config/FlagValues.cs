using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Config;

/// <summary>
/// Resolves flag values from the command line, ETCD_ variables, STORE_ variables and defaults, in that order. A setting
/// that is specified by both a flag and an environment variable is rejected.
/// </summary>
sealed class FlagValues
{
    readonly Dictionary<string, string> specified = new(StringComparer.Ordinal);
    readonly List<string> notices = [];

    FlagValues() { }

    /// <summary>
    /// Parses the forms that Go's flag package accepts: -name value, --name value and --name=value. A Boolean flag has
    /// either no value or the form --name=value.
    /// </summary>
    /// <exception cref="ConfigurationException">A flag is unknown, or its value is missing or malformed.</exception>
    public static FlagValues Parse(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        var values = new FlagValues();
        values.ReadArguments(arguments);
        values.ReadEnvironment(environment);
        if (values["config-file"].Text is { Length: > 0 } path && !values["version"].IsSet && !values["help"].IsSet)
            values.ReadFile(path);
        foreach (var (name, value) in values.specified)
        {
            var flag = FlagTable.ByName[name];
            if (flag.UnsupportedReason is { } feature && value != flag.Default)
                throw new ConfigurationException($"--{name} {value} is not supported ({feature}); remove the flag");
        }

        return values;
    }

    /// <summary>The one-line configuration warnings that do not prevent the member from starting.</summary>
    public IReadOnlyList<string> Notices => notices;

    public void Notice(string notice) => notices.Add(notice);

    public bool FromFile { get; private set; }

    /// <summary>
    /// Gets the value of a flag. If both the current and the deprecated name are specified, the current name wins.
    /// </summary>
    public FlagValue this[string name] =>
        new(
            FlagTable.ByName[name],
            specified.GetValueOrDefault(name) ?? specified.GetValueOrDefault("experimental-" + name),
            notices
        );

    /// <summary>The current names of all specified flags.</summary>
    HashSet<string> SpecifiedNames => [.. specified.Keys.Select(name => FlagTable.ByName[name].NewName ?? name)];

    /// <summary>
    /// Reads flags from environment variables. As in etcd, setting both a flag and its environment variable is an
    /// error, because it is unclear which value is intended.
    /// </summary>
    void ReadEnvironment(Func<string, string?> environment)
    {
        string[] prefixes = ["ETCD_", "STORE_"];
        // With a configuration file, flags and variables are ignored, so they are neither validated nor checked for
        // conflicts.
        var hasFile =
            specified.ContainsKey("config-file")
            || prefixes.Any(prefix => environment(prefix + "CONFIG_FILE") is { Length: > 0 });
        var onCommandLine = SpecifiedNames;
        foreach (var flag in FlagTable.Settings)
        {
            foreach (var prefix in prefixes)
            {
                var variable = prefix + flag.EnvironmentName;
                if (environment(variable) is not { Length: > 0 } value)
                    continue;
                if (hasFile)
                {
                    specified.TryAdd(flag.NewName ?? flag.Name, value);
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
        var ignored = SpecifiedNames.Where(name => name != "config-file").Order(StringComparer.Ordinal).ToArray();
        if (ignored.Length > 0)
            notices.Add(
                $"--config-file {path} overrides all other settings; ignoring --{string.Join(", --", ignored)}"
            );
        specified.Clear();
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
            Set(flag, value ?? throw new ConfigurationException($"--{name} requires a value"), "--" + name);
        }
    }

    void Set(Flag flag, string value, string source)
    {
        var (valid, form) = flag.Kind switch
        {
            FlagKind.Boolean => (FlagSyntax.Boolean(value) is not null, "true or false"),
            FlagKind.Number => (FlagSyntax.Number(value) is not null, "an integer"),
            FlagKind.Duration => (GoDuration.Parse(value) is not null, "a duration such as 500ms, 5s or 1h30m"),
            FlagKind.Size => (ByteSize.Parse(value) is not null, "a size such as 512MiB or 2GiB"),
            _ => (true, ""),
        };
        if (!valid)
            throw new ConfigurationException($"invalid value \"{value}\" for {source}: expected {form}");
        // As in etcd, repeated --feature-gates flags accumulate. For any other repeated flag, the last value wins.
        specified[flag.Name] =
            flag.Name == FeatureGates.Flag && specified.TryGetValue(flag.Name, out var before)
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
