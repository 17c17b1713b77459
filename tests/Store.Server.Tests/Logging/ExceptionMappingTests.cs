using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Store.Rpc.Calls;
using Store.Rpc.Pipeline;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Server.Tests;

public sealed class ExceptionMappingTests
{
    [Fact]
    public void A_request_that_keeps_failing_cannot_flood_the_log()
    {
        var (logger, start) = (new CountingLogger(), Stopwatch.GetTimestamp());
        var exceptions = new ExceptionMapping(node: null!, logger);
        var call = new RpcCall(new DefaultHttpContext(), MethodRows.Table.Methods[0]);

        for (var i = 0; i < 10 * TokenBucket.LogBurst; i++)
            exceptions.Handle(call, new InvalidOperationException());

        Assert.InRange(logger.Lines, 1, TokenBucket.LogBurst + (int)Stopwatch.GetElapsedTime(start).TotalSeconds + 1);
    }

    sealed class CountingLogger : ILogger
    {
        public int Lines { get; private set; }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Lines++;
    }
}
