%% The work of caller.rs, against a gen_server on another node.
-module(bench).
-behaviour(gen_server).

-export([caller/0, server/0]).
-export([init/1, handle_call/3, handle_cast/2]).
-export([start_link/0, register_node/3, listen_port_please/2, address_please/3, port_please/2]).

-define(TEXT, <<"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef">>).
-define(BURST, 10000).
-define(IN_FLIGHT, 64).

server() ->
    {ok, Sink} = gen_server:start(?MODULE, 0, []),
    {caller, 'caller@127.0.0.1'} ! {sink, Sink},
    io:get_line(""),
    halt().

init(Count) -> {ok, Count}.

handle_call({echo, Text}, _, Count) -> {reply, Text, Count};
handle_call(count, _, Count) -> {reply, Count, 0}.

handle_cast({note, ?TEXT}, Count) -> {noreply, Count + 1}.

caller() ->
    register(caller, self()),
    io:format("listening~n"),
    commands(none).

commands(Sink) ->
    case io:fread("", "~a ~d") of
        {ok, [connect, _]} ->
            New = receive {sink, Pid} -> Pid end,
            echo(New),
            io:format("connected~n"),
            commands(New);
        {ok, [watch, _]} ->
            Monitor = monitor(process, Sink),
            io:format("watching~n"),
            receive {'DOWN', Monitor, _, _, _} -> io:format("down~n") end,
            commands(none);
        {ok, [Work, Millis]} ->
            io:format("~s ~f~n", [Work, measure(Work, Sink, nanos() + Millis * 1000000)]),
            commands(Sink);
        eof ->
            halt()
    end.

nanos() -> erlang:monotonic_time(nanosecond).

echo(Sink) -> ?TEXT = gen_server:call(Sink, {echo, ?TEXT}, infinity).

measure(ask, Sink, End) ->
    Times = lists:sort(times(fun() -> echo(Sink) end, End, [])),
    lists:nth(length(Times) div 2 + 1, Times) / 1000;
measure(flight, Sink, End) -> rate(fun() -> flight(Sink, ?BURST, 0, queue:new()) end, End);
measure(tell, Sink, End) -> rate(fun() -> tell(Sink, ?BURST) end, End).

rate(Burst, End) ->
    Times = times(Burst, End, []),
    length(Times) * ?BURST * 1000000 / lists:sum(Times).

times(Work, End, Times) ->
    case nanos() of
        Start when Start < End -> Work(), times(Work, End, [nanos() - Start | Times]);
        _ -> Times
    end.

flight(_, 0, 0, _) -> ok;
flight(Sink, Left, Open, Asks) when Left > 0, Open < ?IN_FLIGHT ->
    flight(Sink, Left - 1, Open + 1, queue:in(gen_server:send_request(Sink, {echo, ?TEXT}), Asks));
flight(Sink, Left, Open, Asks) ->
    {{value, Ask}, Rest} = queue:out(Asks),
    {reply, ?TEXT} = gen_server:wait_response(Ask, infinity),
    flight(Sink, Left, Open - 1, Rest).

tell(Sink, 0) -> ?BURST = gen_server:call(Sink, count, infinity);
tell(Sink, Left) -> gen_server:cast(Sink, {note, ?TEXT}), tell(Sink, Left - 1).

%% In place of epmd: the caller's port is on the command line, and the server is never dialed.

start_link() -> ignore.

register_node(_, _, _) -> {ok, 3 + list_to_integer(os:getpid())}.

listen_port_please(Name, _) -> {ok, port(Name)}.

address_please(_, _, _) -> {ok, {127, 0, 0, 1}}.

port_please(Name, _) ->
    case port(Name) of
        0 -> noport;
        Port -> {port, Port, 6}
    end.

port(Name) when Name =:= caller; Name =:= "caller" ->
    {ok, [[Port]]} = init:get_argument(caller_port),
    list_to_integer(Port);
port(_) -> 0.
