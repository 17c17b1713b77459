using System.CommandLine;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Client;
using Store.Protocol;

namespace Store.Cli.Invocations;

/// <summary>Runs the action of a command that calls a member.</summary>
public static class ClientCommand
{
    /// <summary>Connects to a member and calls <paramref name="run"/>.</summary>
    /// <param name="explain">
    /// Returns the command's own message for a status code, or <c>null</c> to use the general message.
    /// </param>
    /// <exception cref="ConfigurationException">A request failed. The message names the remedy.</exception>
    public static async Task<int> RunAsync(
        ParseResult parsed,
        Func<MemberConnection, Task<int>> run,
        Func<StatusCode?, string?>? explain = null
    )
    {
        try
        {
            using var connection = await MemberConnection.OpenAsync(parsed);
            connection.Tenant = parsed.GetValue(Vocabulary.Tenant);
            return await run(connection);
        }
        catch (Exception exception) when (exception is ClientException or RpcException)
        {
            throw new ConfigurationException(
                explain?.Invoke(ConnectionErrors.CodeOf(exception))
                    ?? ControlCharacters.Escape(await ConnectionErrors.DescribeAsync(exception, parsed))
            );
        }
    }
}
