using System.CommandLine;
using Operator.Controller.Crds;
using Operator.Controller.Instrumentation;

namespace Operator.Controller.Startup;

/// <summary>The command line of store-operator.</summary>
static class OperatorCommand
{
    const string Resolver = "/etc/resolv.conf";

    public static readonly RootCommand Root = Build();

    public static async Task<int> RunAsync(string[] args)
    {
        var parsed = Root.Parse(args);
        var (options, error) = Read(parsed, Environment.GetEnvironmentVariable);
        if (error is not null)
        {
            await Console.Error.WriteLineAsync($"store-operator: {error}; see --help");
            return 2;
        }

        if (options is null)
            return await parsed.InvokeAsync();
        options.ResolverConfiguration = File.Exists(Resolver) ? await File.ReadAllLinesAsync(Resolver) : [];
        return await OperatorHost.RunAsync(options);
    }

    /// <summary>Converts the parsed arguments to options.</summary>
    /// <returns>
    /// The options or an error. Both are <c>null</c> if the arguments select a subcommand, the help or the version.
    /// </returns>
    public static (OperatorOptions? Options, string? Error) Read(ParseResult parsed, Func<string, string?> environment)
    {
        if (parsed.Errors is [var first, ..])
            return (null, first.Message.ReplaceLineEndings(" "));
        if (parsed.Action != Root.Action)
            return (null, null);
        var options = new OperatorOptions(parsed, environment);
        return string.IsNullOrEmpty(options.DefaultImage) ? (null, "--default-image is required") : (options, null);
    }

    static RootCommand Build()
    {
        var directories = new Argument<string[]>("directories")
        {
            Description = "Output directories; if omitted, the CRDs are written to standard output",
        };
        var crds = new Command("crds", "Writes the CustomResourceDefinitions") { directories };
        crds.SetAction(parsed => CrdFiles.Write(parsed.GetValue(directories) ?? []));
        var version = new Command("version", "Prints the version");
        version.SetAction(_ => Console.WriteLine($"store-operator {OperatorMetrics.Version}"));
        var root = new RootCommand(
            "Runs the Kubernetes operator for StoreClusters. Flags that accept lists are comma-separated."
        )
        {
            crds,
            version,
        };
        OperatorOptions.Flags.ForEach(root.Options.Add);
        // Without an action, the parser would require a subcommand.
        root.SetAction(_ => 0);
        return root;
    }
}
