using System.Collections;
using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace EndToEnd.Tests;

/// <summary>
/// Hides the revisions that other tenants created, so that a tenant's revisions can be compared with those of a private
/// etcd. Only revision fields are changed.
/// </summary>
sealed class RevisionTranslator : Interceptor
{
    volatile ImmutableList<long> foreign = [];

    /// <summary>
    /// The highest cluster revision that a request has named. Other tenants must not write below it, because that would
    /// change the meaning of a watch that starts in the future.
    /// </summary>
    public long HighestRequested { get; private set; }

    /// <summary>Records a revision of another tenant. Revisions must be added in ascending order.</summary>
    public void AddForeign(long revision) => foreign = foreign.Add(revision);

    /// <summary>Returns a copy of the request with the cluster's revisions.</summary>
    public IMessage ToCluster(IMessage request)
    {
        var copy = request.Descriptor.Parser.ParseFrom(request.ToByteString());
        Translate(copy, own =>
        {
            var revision = foreign.Aggregate(own, (shifted, other) => other <= shifted ? shifted + 1 : shifted);
            HighestRequested = Math.Max(HighestRequested, revision);
            return revision;
        });
        return copy;
    }

    /// <summary>Replaces the cluster's revisions in a response, in place.</summary>
    public void ToTenant(IMessage response) =>
        Translate(response, revision => revision - foreign.Count(other => other <= revision));

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    ) => continuation(request, Translating(context));

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation
    ) => continuation(request, Translating(context));

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation
    ) => continuation(Translating(context));

    ClientInterceptorContext<TRequest, TResponse> Translating<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context
    )
        where TRequest : class
        where TResponse : class
    {
        var (method, sent, received) = (
            context.Method,
            context.Method.RequestMarshaller,
            context.Method.ResponseMarshaller
        );
        var requests = new Marshaller<TRequest>(
            (request, output) => sent.ContextualSerializer((TRequest)ToCluster((IMessage)request), output),
            sent.ContextualDeserializer
        );
        var responses = new Marshaller<TResponse>(received.ContextualSerializer, input =>
        {
            var response = received.ContextualDeserializer(input);
            ToTenant((IMessage)response);
            return response;
        });
        return new(
            new(method.Type, method.ServiceName, method.Name, requests, responses),
            context.Host,
            context.Options
        );
    }

    static void Translate(IMessage message, Func<long, long> translate)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            switch (field.Accessor.GetValue(message))
            {
                case long revision and > 0 when IsRevision(field):
                    field.Accessor.SetValue(message, translate(revision));
                    break;
                case IMessage nested:
                    Translate(nested, translate);
                    break;
                case IList items:
                    foreach (var item in items.OfType<IMessage>())
                        Translate(item, translate);
                    break;
            }
        }
    }

    static bool IsRevision(FieldDescriptor field) =>
        field.Name == "rev" || field.Name.EndsWith("revision", StringComparison.Ordinal);
}
