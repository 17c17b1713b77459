using Store.Node.Versioning;
using Store.Protocol;

namespace Store.Config;

/// <summary>Represents the result of parsing the member's flags.</summary>
public closed record CommandLine
{
    public sealed record Serve(ServerOptions Options) : CommandLine;

    /// <summary>Indicates that the user requested help.</summary>
    /// <param name="Flags">The part of the help that describes the member's flags.</param>
    public sealed record Help(string Flags) : CommandLine;

    /// <summary>Indicates that the process should print text to standard output and exit with code 0.</summary>
    public sealed record Print(string Text) : CommandLine;

    /// <summary>Indicates invalid flags. The message is a single line for standard error.</summary>
    public sealed record Invalid(string Message) : CommandLine;

    public static CommandLine Parse(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        try
        {
            var flags = FlagValues.Parse(arguments, environment);
            if (flags["version"].Boolean)
                return new Print(ServerVersion.Text);
            return flags["help"].Boolean ? new Help(FlagHelp()) : new Serve(ServerOptionsReader.Read(flags));
        }
        catch (ConfigurationException exception)
        {
            return new Invalid(exception.Message);
        }
    }

    /// <summary>Returns the options of a member that is started with these flags and no environment.</summary>
    /// <exception cref="ConfigurationException">A flag is invalid.</exception>
    public static ServerOptions Read(IEnumerable<string> flags) =>
        ServerOptionsReader.Read(FlagValues.Parse([.. flags], _ => null));

    static string FlagHelp() =>
        """
            Every flag can also be set with an environment variable, such as ETCD_DATA_DIR or STORE_DATA_DIR for
            --data-dir. ETCD_ takes precedence over STORE_. Setting both a flag and its variable is an error.

            Flags:
            """
        + string.Concat(
            from flag in FlagTable.Documented
            select $"\n  --{flag.Name}{(flag.Default.Length > 0 ? $" '{flag.Default}'" : "")}\n        {flag.Help}"
        );
}
