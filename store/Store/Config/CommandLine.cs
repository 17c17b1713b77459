using Store.Node.Versioning;
using Store.Protocol;

namespace Store.Config;

/// <summary>The result of parsing the member's flags.</summary>
public abstract record CommandLine
{
    CommandLine() { }

    public sealed record Serve(ServerOptions Options) : CommandLine;

    /// <param name="Flags">The part of the help that describes the member's flags.</param>
    public sealed record Help(string Flags) : CommandLine;

    /// <summary>Text for standard output; exit code zero.</summary>
    public sealed record Print(string Text) : CommandLine;

    /// <summary>One line for standard error.</summary>
    public sealed record Wrong(string Message) : CommandLine;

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
            return new Wrong(exception.Message);
        }
    }

    /// <summary>Returns the options of a member that is started with these flags and no environment.</summary>
    /// <exception cref="ConfigurationException">A flag is invalid.</exception>
    public static ServerOptions Read(IEnumerable<string> flags) =>
        ServerOptionsReader.Read(FlagValues.Parse([.. flags], _ => null));

    static string FlagHelp() =>
        """
            Every flag can also be given in the environment: --data-dir as ETCD_DATA_DIR or STORE_DATA_DIR. The
            command line comes first, then ETCD_, then STORE_.

            Flags:
            """
        + string.Concat(
            from flag in FlagTable.Documented
            select $"\n  --{flag.Name}{(flag.Default.Length > 0 ? $" '{flag.Default}'" : "")}\n        {flag.Help}"
        );
}
