using System.Text.Json;

namespace Operator.Cli;

/// <summary>An expected failure. The message is empty if kubectl has already printed the error.</summary>
sealed class PluginException(string message) : Exception(message);

/// <summary>A subcommand that reports an expected failure as one line and exit code 1.</summary>
sealed class Verb : Command
{
    const int Interrupted = 130;

    public Verb(string name, string description, Func<Invocation, Task> run, Symbol[] symbols)
        : base(name, description)
    {
        symbols.OfType<Argument>().ToList().ForEach(Add);
        symbols.OfType<Option>().ToList().ForEach(Add);
        SetAction((parsed, cancellation) => InvokeAsync(run, new Invocation(parsed, cancellation)));
    }

    static async Task<int> InvokeAsync(Func<Invocation, Task> run, Invocation invocation)
    {
        try
        {
            await run(invocation);
            return invocation.ExitCode;
        }
        catch (Exception) when (invocation.Cancellation.IsCancellationRequested)
        {
            return Interrupted;
        }
        catch (Exception error)
            when (error is PluginException or IOException or UnauthorizedAccessException or JsonException)
        {
            if (error.Message.Length > 0)
                Terminal.Note($"error: {error.Message}");
            return 1;
        }
    }
}
