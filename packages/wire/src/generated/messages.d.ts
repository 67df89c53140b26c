// Generated from ../../proto by 'pnpm generate'. Do not edit.
import * as $protobuf from "protobufjs/minimal.js";

/** Namespace smalti. */
export namespace smalti {

    /** Namespace group. */
    namespace group {

        /** Namespace v1. */
        namespace v1 {

            /** Represents a GroupMessage. */
            class GroupMessage {

                /**
                 * Constructs a new GroupMessage.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.GroupMessage.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** GroupMessage cluster. */
                cluster: number;

                /** GroupMessage append. */
                append?: (smalti.group.v1.Append.$Properties|null);

                /** GroupMessage appendReply. */
                appendReply?: (smalti.group.v1.AppendReply.$Properties|null);

                /** GroupMessage heartbeat. */
                heartbeat?: (smalti.group.v1.Heartbeat.$Properties|null);

                /** GroupMessage heartbeatReply. */
                heartbeatReply?: (smalti.group.v1.HeartbeatReply.$Properties|null);

                /** GroupMessage preVote. */
                preVote?: (smalti.group.v1.Vote.$Properties|null);

                /** GroupMessage preVoteReply. */
                preVoteReply?: (smalti.group.v1.VoteReply.$Properties|null);

                /** GroupMessage vote. */
                vote?: (smalti.group.v1.Vote.$Properties|null);

                /** GroupMessage voteReply. */
                voteReply?: (smalti.group.v1.VoteReply.$Properties|null);

                /** GroupMessage readIndex. */
                readIndex?: (smalti.group.v1.ReadIndex.$Properties|null);

                /** GroupMessage readIndexReply. */
                readIndexReply?: (smalti.group.v1.ReadIndexReply.$Properties|null);

                /** GroupMessage forward. */
                forward?: (smalti.group.v1.Forward.$Properties|null);

                /** GroupMessage forwardReply. */
                forwardReply?: (smalti.group.v1.ForwardReply.$Properties|null);

                /** GroupMessage birth. */
                birth?: (smalti.group.v1.Birth.$Properties|null);

                /** GroupMessage catchUp. */
                catchUp?: (smalti.group.v1.CatchUp.$Properties|null);

                /** GroupMessage sync. */
                sync?: (smalti.group.v1.SyncMessage.$Properties|null);

                /** GroupMessage syncOffers. */
                syncOffers?: (smalti.group.v1.SyncOffers.$Properties|null);

                /** GroupMessage syncReceipt. */
                syncReceipt?: (smalti.group.v1.SyncReceipt.$Properties|null);

                /** GroupMessage timeoutNow. */
                timeoutNow?: (smalti.group.v1.TimeoutNow.$Properties|null);

                /** GroupMessage removed. */
                removed?: (smalti.group.v1.Removed.$Properties|null);

                /** GroupMessage memberRequest. */
                memberRequest?: (smalti.group.v1.MemberRequest.$Properties|null);

                /** GroupMessage memberReply. */
                memberReply?: (smalti.group.v1.MemberReply.$Properties|null);

                /** GroupMessage checkpointReport. */
                checkpointReport?: (smalti.group.v1.CheckpointReport.$Properties|null);

                /** GroupMessage greeting. */
                greeting?: (smalti.group.v1.Greeting.$Properties|null);

                /** GroupMessage mark. */
                mark?: (smalti.group.v1.Mark.$Properties|null);

                /** GroupMessage memory. */
                memory?: (smalti.group.v1.Memory.$Properties|null);

                /** GroupMessage question. */
                question?: (smalti.group.v1.Question.$Properties|null);

                /** GroupMessage questionReply. */
                questionReply?: (smalti.group.v1.QuestionReply.$Properties|null);

                /** GroupMessage presence. */
                presence?: (smalti.group.v1.Presence.$Properties|null);

                /** GroupMessage topicBatch. */
                topicBatch?: (smalti.group.v1.TopicBatch.$Properties|null);

                /** GroupMessage topicAck. */
                topicAck?: (smalti.group.v1.TopicAck.$Properties|null);

                /** GroupMessage body. */
                body?: ("append"|"appendReply"|"heartbeat"|"heartbeatReply"|"preVote"|"preVoteReply"|"vote"|"voteReply"|"readIndex"|"readIndexReply"|"forward"|"forwardReply"|"birth"|"catchUp"|"sync"|"syncOffers"|"syncReceipt"|"timeoutNow"|"removed"|"memberRequest"|"memberReply"|"checkpointReport"|"greeting"|"mark"|"memory"|"question"|"questionReply"|"presence"|"topicBatch"|"topicAck");

                /**
                 * Creates a new GroupMessage instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns GroupMessage instance
                 */
                static create(properties: smalti.group.v1.GroupMessage.$Shape): smalti.group.v1.GroupMessage & smalti.group.v1.GroupMessage.$Shape;
                static create(properties?: smalti.group.v1.GroupMessage.$Properties): smalti.group.v1.GroupMessage;

                /**
                 * Encodes the specified GroupMessage message. Does not implicitly {@link smalti.group.v1.GroupMessage.verify|verify} messages.
                 * @param message GroupMessage message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.GroupMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a GroupMessage message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.GroupMessage & smalti.group.v1.GroupMessage.$Shape} GroupMessage
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.GroupMessage & smalti.group.v1.GroupMessage.$Shape;
            }

            namespace GroupMessage {

                /** Properties of a GroupMessage. */
                interface $Properties {

                    /** GroupMessage cluster */
                    cluster?: (number|null);

                    /** GroupMessage append */
                    append?: (smalti.group.v1.Append.$Properties|null);

                    /** GroupMessage appendReply */
                    appendReply?: (smalti.group.v1.AppendReply.$Properties|null);

                    /** GroupMessage heartbeat */
                    heartbeat?: (smalti.group.v1.Heartbeat.$Properties|null);

                    /** GroupMessage heartbeatReply */
                    heartbeatReply?: (smalti.group.v1.HeartbeatReply.$Properties|null);

                    /** GroupMessage preVote */
                    preVote?: (smalti.group.v1.Vote.$Properties|null);

                    /** GroupMessage preVoteReply */
                    preVoteReply?: (smalti.group.v1.VoteReply.$Properties|null);

                    /** GroupMessage vote */
                    vote?: (smalti.group.v1.Vote.$Properties|null);

                    /** GroupMessage voteReply */
                    voteReply?: (smalti.group.v1.VoteReply.$Properties|null);

                    /** GroupMessage readIndex */
                    readIndex?: (smalti.group.v1.ReadIndex.$Properties|null);

                    /** GroupMessage readIndexReply */
                    readIndexReply?: (smalti.group.v1.ReadIndexReply.$Properties|null);

                    /** GroupMessage forward */
                    forward?: (smalti.group.v1.Forward.$Properties|null);

                    /** GroupMessage forwardReply */
                    forwardReply?: (smalti.group.v1.ForwardReply.$Properties|null);

                    /** GroupMessage birth */
                    birth?: (smalti.group.v1.Birth.$Properties|null);

                    /** GroupMessage catchUp */
                    catchUp?: (smalti.group.v1.CatchUp.$Properties|null);

                    /** GroupMessage sync */
                    sync?: (smalti.group.v1.SyncMessage.$Properties|null);

                    /** GroupMessage syncOffers */
                    syncOffers?: (smalti.group.v1.SyncOffers.$Properties|null);

                    /** GroupMessage syncReceipt */
                    syncReceipt?: (smalti.group.v1.SyncReceipt.$Properties|null);

                    /** GroupMessage timeoutNow */
                    timeoutNow?: (smalti.group.v1.TimeoutNow.$Properties|null);

                    /** GroupMessage removed */
                    removed?: (smalti.group.v1.Removed.$Properties|null);

                    /** GroupMessage memberRequest */
                    memberRequest?: (smalti.group.v1.MemberRequest.$Properties|null);

                    /** GroupMessage memberReply */
                    memberReply?: (smalti.group.v1.MemberReply.$Properties|null);

                    /** GroupMessage checkpointReport */
                    checkpointReport?: (smalti.group.v1.CheckpointReport.$Properties|null);

                    /** GroupMessage greeting */
                    greeting?: (smalti.group.v1.Greeting.$Properties|null);

                    /** GroupMessage mark */
                    mark?: (smalti.group.v1.Mark.$Properties|null);

                    /** GroupMessage memory */
                    memory?: (smalti.group.v1.Memory.$Properties|null);

                    /** GroupMessage question */
                    question?: (smalti.group.v1.Question.$Properties|null);

                    /** GroupMessage questionReply */
                    questionReply?: (smalti.group.v1.QuestionReply.$Properties|null);

                    /** GroupMessage presence */
                    presence?: (smalti.group.v1.Presence.$Properties|null);

                    /** GroupMessage topicBatch */
                    topicBatch?: (smalti.group.v1.TopicBatch.$Properties|null);

                    /** GroupMessage topicAck */
                    topicAck?: (smalti.group.v1.TopicAck.$Properties|null);

                    /** GroupMessage body */
                    body?: ("append"|"appendReply"|"heartbeat"|"heartbeatReply"|"preVote"|"preVoteReply"|"vote"|"voteReply"|"readIndex"|"readIndexReply"|"forward"|"forwardReply"|"birth"|"catchUp"|"sync"|"syncOffers"|"syncReceipt"|"timeoutNow"|"removed"|"memberRequest"|"memberReply"|"checkpointReport"|"greeting"|"mark"|"memory"|"question"|"questionReply"|"presence"|"topicBatch"|"topicAck");

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Narrowed shape of a GroupMessage. */
                type $Shape = {
                  cluster?: number|null;
                  append?: smalti.group.v1.Append.$Shape|null;
                  appendReply?: smalti.group.v1.AppendReply.$Shape|null;
                  heartbeat?: smalti.group.v1.Heartbeat.$Shape|null;
                  heartbeatReply?: smalti.group.v1.HeartbeatReply.$Shape|null;
                  preVote?: smalti.group.v1.Vote.$Shape|null;
                  preVoteReply?: smalti.group.v1.VoteReply.$Shape|null;
                  vote?: smalti.group.v1.Vote.$Shape|null;
                  voteReply?: smalti.group.v1.VoteReply.$Shape|null;
                  readIndex?: smalti.group.v1.ReadIndex.$Shape|null;
                  readIndexReply?: smalti.group.v1.ReadIndexReply.$Shape|null;
                  forward?: smalti.group.v1.Forward.$Shape|null;
                  forwardReply?: smalti.group.v1.ForwardReply.$Shape|null;
                  birth?: smalti.group.v1.Birth.$Shape|null;
                  catchUp?: smalti.group.v1.CatchUp.$Shape|null;
                  sync?: smalti.group.v1.SyncMessage.$Shape|null;
                  syncOffers?: smalti.group.v1.SyncOffers.$Shape|null;
                  syncReceipt?: smalti.group.v1.SyncReceipt.$Shape|null;
                  timeoutNow?: smalti.group.v1.TimeoutNow.$Shape|null;
                  removed?: smalti.group.v1.Removed.$Shape|null;
                  memberRequest?: smalti.group.v1.MemberRequest.$Shape|null;
                  memberReply?: smalti.group.v1.MemberReply.$Shape|null;
                  checkpointReport?: smalti.group.v1.CheckpointReport.$Shape|null;
                  greeting?: smalti.group.v1.Greeting.$Shape|null;
                  mark?: smalti.group.v1.Mark.$Shape|null;
                  memory?: smalti.group.v1.Memory.$Shape|null;
                  question?: smalti.group.v1.Question.$Shape|null;
                  questionReply?: smalti.group.v1.QuestionReply.$Shape|null;
                  presence?: smalti.group.v1.Presence.$Shape|null;
                  topicBatch?: smalti.group.v1.TopicBatch.$Shape|null;
                  topicAck?: smalti.group.v1.TopicAck.$Shape|null;
                  $unknowns?: Uint8Array[];
                } & (
                  ({ body?: undefined; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "append"; append: smalti.group.v1.Append.$Shape; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "appendReply"; append?: null; appendReply: smalti.group.v1.AppendReply.$Shape; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "heartbeat"; append?: null; appendReply?: null; heartbeat: smalti.group.v1.Heartbeat.$Shape; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "heartbeatReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply: smalti.group.v1.HeartbeatReply.$Shape; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "preVote"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote: smalti.group.v1.Vote.$Shape; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "preVoteReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply: smalti.group.v1.VoteReply.$Shape; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "vote"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote: smalti.group.v1.Vote.$Shape; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "voteReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply: smalti.group.v1.VoteReply.$Shape; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "readIndex"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex: smalti.group.v1.ReadIndex.$Shape; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "readIndexReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply: smalti.group.v1.ReadIndexReply.$Shape; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "forward"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward: smalti.group.v1.Forward.$Shape; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "forwardReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply: smalti.group.v1.ForwardReply.$Shape; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "birth"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth: smalti.group.v1.Birth.$Shape; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "catchUp"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp: smalti.group.v1.CatchUp.$Shape; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "sync"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync: smalti.group.v1.SyncMessage.$Shape; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "syncOffers"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers: smalti.group.v1.SyncOffers.$Shape; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "syncReceipt"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt: smalti.group.v1.SyncReceipt.$Shape; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "timeoutNow"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow: smalti.group.v1.TimeoutNow.$Shape; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "removed"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed: smalti.group.v1.Removed.$Shape; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "memberRequest"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest: smalti.group.v1.MemberRequest.$Shape; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "memberReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply: smalti.group.v1.MemberReply.$Shape; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "checkpointReport"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport: smalti.group.v1.CheckpointReport.$Shape; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "greeting"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting: smalti.group.v1.Greeting.$Shape; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "mark"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark: smalti.group.v1.Mark.$Shape; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "memory"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory: smalti.group.v1.Memory.$Shape; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "question"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question: smalti.group.v1.Question.$Shape; questionReply?: null; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "questionReply"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply: smalti.group.v1.QuestionReply.$Shape; presence?: null; topicBatch?: null; topicAck?: null }|{ body?: "presence"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence: smalti.group.v1.Presence.$Shape; topicBatch?: null; topicAck?: null }|{ body?: "topicBatch"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch: smalti.group.v1.TopicBatch.$Shape; topicAck?: null }|{ body?: "topicAck"; append?: null; appendReply?: null; heartbeat?: null; heartbeatReply?: null; preVote?: null; preVoteReply?: null; vote?: null; voteReply?: null; readIndex?: null; readIndexReply?: null; forward?: null; forwardReply?: null; birth?: null; catchUp?: null; sync?: null; syncOffers?: null; syncReceipt?: null; timeoutNow?: null; removed?: null; memberRequest?: null; memberReply?: null; checkpointReport?: null; greeting?: null; mark?: null; memory?: null; question?: null; questionReply?: null; presence?: null; topicBatch?: null; topicAck: smalti.group.v1.TopicAck.$Shape })
                );
            }

            /** Represents a Greeting. */
            class Greeting {

                /**
                 * Constructs a new Greeting.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Greeting.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Greeting knownMark. */
                knownMark: number;

                /** Greeting knownNonce. */
                knownNonce: Uint8Array;

                /** Greeting term. */
                term: number;

                /** Greeting founders. */
                founders: string[];

                /** Greeting machine. */
                machine: string;

                /** Greeting ephemeral. */
                ephemeral: boolean;

                /**
                 * Creates a new Greeting instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Greeting instance
                 */
                static create(properties: smalti.group.v1.Greeting.$Shape): smalti.group.v1.Greeting & smalti.group.v1.Greeting.$Shape;
                static create(properties?: smalti.group.v1.Greeting.$Properties): smalti.group.v1.Greeting;

                /**
                 * Encodes the specified Greeting message. Does not implicitly {@link smalti.group.v1.Greeting.verify|verify} messages.
                 * @param message Greeting message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Greeting.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Greeting message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Greeting & smalti.group.v1.Greeting.$Shape} Greeting
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Greeting & smalti.group.v1.Greeting.$Shape;
            }

            namespace Greeting {

                /** Properties of a Greeting. */
                interface $Properties {

                    /** Greeting knownMark */
                    knownMark?: (number|null);

                    /** Greeting knownNonce */
                    knownNonce?: (Uint8Array|null);

                    /** Greeting term */
                    term?: (number|null);

                    /** Greeting founders */
                    founders?: (string[]|null);

                    /** Greeting machine */
                    machine?: (string|null);

                    /** Greeting ephemeral */
                    ephemeral?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Greeting. */
                type $Shape = smalti.group.v1.Greeting.$Properties;
            }

            /** Represents a Presence. */
            class Presence {

                /**
                 * Constructs a new Presence.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Presence.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Presence leaving. */
                leaving: boolean;

                /** Presence discovered. */
                discovered: string[];

                /** Presence permitted. */
                permitted: boolean;

                /** Presence observer. */
                observer: boolean;

                /** Presence stalled. */
                stalled: boolean;

                /** Presence applied. */
                applied: number;

                /** Presence loading. */
                loading: boolean;

                /** Presence settledVersion. */
                settledVersion: number;

                /**
                 * Creates a new Presence instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Presence instance
                 */
                static create(properties: smalti.group.v1.Presence.$Shape): smalti.group.v1.Presence & smalti.group.v1.Presence.$Shape;
                static create(properties?: smalti.group.v1.Presence.$Properties): smalti.group.v1.Presence;

                /**
                 * Encodes the specified Presence message. Does not implicitly {@link smalti.group.v1.Presence.verify|verify} messages.
                 * @param message Presence message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Presence.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Presence message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Presence & smalti.group.v1.Presence.$Shape} Presence
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Presence & smalti.group.v1.Presence.$Shape;
            }

            namespace Presence {

                /** Properties of a Presence. */
                interface $Properties {

                    /** Presence leaving */
                    leaving?: (boolean|null);

                    /** Presence discovered */
                    discovered?: (string[]|null);

                    /** Presence permitted */
                    permitted?: (boolean|null);

                    /** Presence observer */
                    observer?: (boolean|null);

                    /** Presence stalled */
                    stalled?: (boolean|null);

                    /** Presence applied */
                    applied?: (number|null);

                    /** Presence loading */
                    loading?: (boolean|null);

                    /** Presence settledVersion */
                    settledVersion?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Presence. */
                type $Shape = smalti.group.v1.Presence.$Properties;
            }

            /** Represents a TopicBatch. */
            class TopicBatch {

                /**
                 * Constructs a new TopicBatch.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.TopicBatch.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** TopicBatch number. */
                number: number;

                /** TopicBatch counts. */
                counts: smalti.group.v1.TopicCount.$Properties[];

                /** TopicBatch complete. */
                complete: boolean;

                /** TopicBatch messages. */
                messages: smalti.group.v1.TopicMessage.$Properties[];

                /** TopicBatch lost. */
                lost: string[];

                /** TopicBatch lostAll. */
                lostAll: boolean;

                /**
                 * Creates a new TopicBatch instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns TopicBatch instance
                 */
                static create(properties: smalti.group.v1.TopicBatch.$Shape): smalti.group.v1.TopicBatch & smalti.group.v1.TopicBatch.$Shape;
                static create(properties?: smalti.group.v1.TopicBatch.$Properties): smalti.group.v1.TopicBatch;

                /**
                 * Encodes the specified TopicBatch message. Does not implicitly {@link smalti.group.v1.TopicBatch.verify|verify} messages.
                 * @param message TopicBatch message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.TopicBatch.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a TopicBatch message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.TopicBatch & smalti.group.v1.TopicBatch.$Shape} TopicBatch
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.TopicBatch & smalti.group.v1.TopicBatch.$Shape;
            }

            namespace TopicBatch {

                /** Properties of a TopicBatch. */
                interface $Properties {

                    /** TopicBatch number */
                    number?: (number|null);

                    /** TopicBatch counts */
                    counts?: (smalti.group.v1.TopicCount.$Properties[]|null);

                    /** TopicBatch complete */
                    complete?: (boolean|null);

                    /** TopicBatch messages */
                    messages?: (smalti.group.v1.TopicMessage.$Properties[]|null);

                    /** TopicBatch lost */
                    lost?: (string[]|null);

                    /** TopicBatch lostAll */
                    lostAll?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a TopicBatch. */
                type $Shape = smalti.group.v1.TopicBatch.$Properties;
            }

            /** Represents a TopicCount. */
            class TopicCount {

                /**
                 * Constructs a new TopicCount.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.TopicCount.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** TopicCount name. */
                name: string;

                /** TopicCount pattern. */
                pattern: boolean;

                /** TopicCount subscribers. */
                subscribers: number;

                /**
                 * Creates a new TopicCount instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns TopicCount instance
                 */
                static create(properties: smalti.group.v1.TopicCount.$Shape): smalti.group.v1.TopicCount & smalti.group.v1.TopicCount.$Shape;
                static create(properties?: smalti.group.v1.TopicCount.$Properties): smalti.group.v1.TopicCount;

                /**
                 * Encodes the specified TopicCount message. Does not implicitly {@link smalti.group.v1.TopicCount.verify|verify} messages.
                 * @param message TopicCount message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.TopicCount.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a TopicCount message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.TopicCount & smalti.group.v1.TopicCount.$Shape} TopicCount
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.TopicCount & smalti.group.v1.TopicCount.$Shape;
            }

            namespace TopicCount {

                /** Properties of a TopicCount. */
                interface $Properties {

                    /** TopicCount name */
                    name?: (string|null);

                    /** TopicCount pattern */
                    pattern?: (boolean|null);

                    /** TopicCount subscribers */
                    subscribers?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a TopicCount. */
                type $Shape = smalti.group.v1.TopicCount.$Properties;
            }

            /** Represents a TopicMessage. */
            class TopicMessage {

                /**
                 * Constructs a new TopicMessage.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.TopicMessage.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** TopicMessage topic. */
                topic: string;

                /** TopicMessage payload. */
                payload: Uint8Array;

                /** TopicMessage origin. */
                origin: number;

                /** TopicMessage number. */
                number: number;

                /**
                 * Creates a new TopicMessage instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns TopicMessage instance
                 */
                static create(properties: smalti.group.v1.TopicMessage.$Shape): smalti.group.v1.TopicMessage & smalti.group.v1.TopicMessage.$Shape;
                static create(properties?: smalti.group.v1.TopicMessage.$Properties): smalti.group.v1.TopicMessage;

                /**
                 * Encodes the specified TopicMessage message. Does not implicitly {@link smalti.group.v1.TopicMessage.verify|verify} messages.
                 * @param message TopicMessage message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.TopicMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a TopicMessage message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.TopicMessage & smalti.group.v1.TopicMessage.$Shape} TopicMessage
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.TopicMessage & smalti.group.v1.TopicMessage.$Shape;
            }

            namespace TopicMessage {

                /** Properties of a TopicMessage. */
                interface $Properties {

                    /** TopicMessage topic */
                    topic?: (string|null);

                    /** TopicMessage payload */
                    payload?: (Uint8Array|null);

                    /** TopicMessage origin */
                    origin?: (number|null);

                    /** TopicMessage number */
                    number?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a TopicMessage. */
                type $Shape = smalti.group.v1.TopicMessage.$Properties;
            }

            /** Represents a TopicAck. */
            class TopicAck {

                /**
                 * Constructs a new TopicAck.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.TopicAck.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** TopicAck number. */
                number: number;

                /**
                 * Creates a new TopicAck instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns TopicAck instance
                 */
                static create(properties: smalti.group.v1.TopicAck.$Shape): smalti.group.v1.TopicAck & smalti.group.v1.TopicAck.$Shape;
                static create(properties?: smalti.group.v1.TopicAck.$Properties): smalti.group.v1.TopicAck;

                /**
                 * Encodes the specified TopicAck message. Does not implicitly {@link smalti.group.v1.TopicAck.verify|verify} messages.
                 * @param message TopicAck message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.TopicAck.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a TopicAck message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.TopicAck & smalti.group.v1.TopicAck.$Shape} TopicAck
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.TopicAck & smalti.group.v1.TopicAck.$Shape;
            }

            namespace TopicAck {

                /** Properties of a TopicAck. */
                interface $Properties {

                    /** TopicAck number */
                    number?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a TopicAck. */
                type $Shape = smalti.group.v1.TopicAck.$Properties;
            }

            /** Represents a Mark. */
            class Mark {

                /**
                 * Constructs a new Mark.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Mark.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Mark number. */
                number: number;

                /** Mark nonce. */
                nonce: Uint8Array;

                /** Mark of. */
                of: string;

                /**
                 * Creates a new Mark instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Mark instance
                 */
                static create(properties: smalti.group.v1.Mark.$Shape): smalti.group.v1.Mark & smalti.group.v1.Mark.$Shape;
                static create(properties?: smalti.group.v1.Mark.$Properties): smalti.group.v1.Mark;

                /**
                 * Encodes the specified Mark message. Does not implicitly {@link smalti.group.v1.Mark.verify|verify} messages.
                 * @param message Mark message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Mark.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Mark message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Mark & smalti.group.v1.Mark.$Shape} Mark
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Mark & smalti.group.v1.Mark.$Shape;
            }

            namespace Mark {

                /** Properties of a Mark. */
                interface $Properties {

                    /** Mark number */
                    number?: (number|null);

                    /** Mark nonce */
                    nonce?: (Uint8Array|null);

                    /** Mark of */
                    of?: (string|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Mark. */
                type $Shape = smalti.group.v1.Mark.$Properties;
            }

            /** Represents a Memory. */
            class Memory {

                /**
                 * Constructs a new Memory.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Memory.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Memory used. */
                used: number;

                /** Memory limit. */
                limit: number;

                /** Memory full. */
                full: string[];

                /** Memory state. */
                state: number;

                /** Memory retained. */
                retained: number;

                /**
                 * Creates a new Memory instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Memory instance
                 */
                static create(properties: smalti.group.v1.Memory.$Shape): smalti.group.v1.Memory & smalti.group.v1.Memory.$Shape;
                static create(properties?: smalti.group.v1.Memory.$Properties): smalti.group.v1.Memory;

                /**
                 * Encodes the specified Memory message. Does not implicitly {@link smalti.group.v1.Memory.verify|verify} messages.
                 * @param message Memory message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Memory.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Memory message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Memory & smalti.group.v1.Memory.$Shape} Memory
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Memory & smalti.group.v1.Memory.$Shape;
            }

            namespace Memory {

                /** Properties of a Memory. */
                interface $Properties {

                    /** Memory used */
                    used?: (number|null);

                    /** Memory limit */
                    limit?: (number|null);

                    /** Memory full */
                    full?: (string[]|null);

                    /** Memory state */
                    state?: (number|null);

                    /** Memory retained */
                    retained?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Memory. */
                type $Shape = smalti.group.v1.Memory.$Properties;
            }

            /** Represents a Question. */
            class Question {

                /**
                 * Constructs a new Question.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Question.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Question id. */
                id: number;

                /** Question bytes. */
                bytes: Uint8Array;

                /**
                 * Creates a new Question instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Question instance
                 */
                static create(properties: smalti.group.v1.Question.$Shape): smalti.group.v1.Question & smalti.group.v1.Question.$Shape;
                static create(properties?: smalti.group.v1.Question.$Properties): smalti.group.v1.Question;

                /**
                 * Encodes the specified Question message. Does not implicitly {@link smalti.group.v1.Question.verify|verify} messages.
                 * @param message Question message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Question.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Question message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Question & smalti.group.v1.Question.$Shape} Question
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Question & smalti.group.v1.Question.$Shape;
            }

            namespace Question {

                /** Properties of a Question. */
                interface $Properties {

                    /** Question id */
                    id?: (number|null);

                    /** Question bytes */
                    bytes?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Question. */
                type $Shape = smalti.group.v1.Question.$Properties;
            }

            /** Represents a QuestionReply. */
            class QuestionReply {

                /**
                 * Constructs a new QuestionReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.QuestionReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** QuestionReply id. */
                id: number;

                /** QuestionReply bytes. */
                bytes: Uint8Array;

                /**
                 * Creates a new QuestionReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns QuestionReply instance
                 */
                static create(properties: smalti.group.v1.QuestionReply.$Shape): smalti.group.v1.QuestionReply & smalti.group.v1.QuestionReply.$Shape;
                static create(properties?: smalti.group.v1.QuestionReply.$Properties): smalti.group.v1.QuestionReply;

                /**
                 * Encodes the specified QuestionReply message. Does not implicitly {@link smalti.group.v1.QuestionReply.verify|verify} messages.
                 * @param message QuestionReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.QuestionReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a QuestionReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.QuestionReply & smalti.group.v1.QuestionReply.$Shape} QuestionReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.QuestionReply & smalti.group.v1.QuestionReply.$Shape;
            }

            namespace QuestionReply {

                /** Properties of a QuestionReply. */
                interface $Properties {

                    /** QuestionReply id */
                    id?: (number|null);

                    /** QuestionReply bytes */
                    bytes?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a QuestionReply. */
                type $Shape = smalti.group.v1.QuestionReply.$Properties;
            }

            /** Represents an Append. */
            class Append {

                /**
                 * Constructs a new Append.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Append.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Append term. */
                term: number;

                /** Append prevIndex. */
                prevIndex: number;

                /** Append prevTerm. */
                prevTerm: number;

                /** Append commit. */
                commit: number;

                /** Append logEnd. */
                logEnd: number;

                /** Append entries. */
                entries: Uint8Array;

                /**
                 * Creates a new Append instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Append instance
                 */
                static create(properties: smalti.group.v1.Append.$Shape): smalti.group.v1.Append & smalti.group.v1.Append.$Shape;
                static create(properties?: smalti.group.v1.Append.$Properties): smalti.group.v1.Append;

                /**
                 * Encodes the specified Append message. Does not implicitly {@link smalti.group.v1.Append.verify|verify} messages.
                 * @param message Append message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Append.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Append message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Append & smalti.group.v1.Append.$Shape} Append
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Append & smalti.group.v1.Append.$Shape;
            }

            namespace Append {

                /** Properties of an Append. */
                interface $Properties {

                    /** Append term */
                    term?: (number|null);

                    /** Append prevIndex */
                    prevIndex?: (number|null);

                    /** Append prevTerm */
                    prevTerm?: (number|null);

                    /** Append commit */
                    commit?: (number|null);

                    /** Append logEnd */
                    logEnd?: (number|null);

                    /** Append entries */
                    entries?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Append. */
                type $Shape = smalti.group.v1.Append.$Properties;
            }

            /** Represents an AppendReply. */
            class AppendReply {

                /**
                 * Constructs a new AppendReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.AppendReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** AppendReply term. */
                term: number;

                /** AppendReply match. */
                match: number;

                /** AppendReply refused. */
                refused: boolean;

                /** AppendReply refusedPrev. */
                refusedPrev: number;

                /** AppendReply hintIndex. */
                hintIndex: number;

                /** AppendReply hintTerm. */
                hintTerm: number;

                /** AppendReply session. */
                session: number;

                /**
                 * Creates a new AppendReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns AppendReply instance
                 */
                static create(properties: smalti.group.v1.AppendReply.$Shape): smalti.group.v1.AppendReply & smalti.group.v1.AppendReply.$Shape;
                static create(properties?: smalti.group.v1.AppendReply.$Properties): smalti.group.v1.AppendReply;

                /**
                 * Encodes the specified AppendReply message. Does not implicitly {@link smalti.group.v1.AppendReply.verify|verify} messages.
                 * @param message AppendReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.AppendReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an AppendReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.AppendReply & smalti.group.v1.AppendReply.$Shape} AppendReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.AppendReply & smalti.group.v1.AppendReply.$Shape;
            }

            namespace AppendReply {

                /** Properties of an AppendReply. */
                interface $Properties {

                    /** AppendReply term */
                    term?: (number|null);

                    /** AppendReply match */
                    match?: (number|null);

                    /** AppendReply refused */
                    refused?: (boolean|null);

                    /** AppendReply refusedPrev */
                    refusedPrev?: (number|null);

                    /** AppendReply hintIndex */
                    hintIndex?: (number|null);

                    /** AppendReply hintTerm */
                    hintTerm?: (number|null);

                    /** AppendReply session */
                    session?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an AppendReply. */
                type $Shape = smalti.group.v1.AppendReply.$Properties;
            }

            /** Represents a Heartbeat. */
            class Heartbeat {

                /**
                 * Constructs a new Heartbeat.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Heartbeat.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Heartbeat term. */
                term: number;

                /** Heartbeat commit. */
                commit: number;

                /** Heartbeat leaderCommit. */
                leaderCommit: number;

                /** Heartbeat round. */
                round: number;

                /** Heartbeat logEnd. */
                logEnd: number;

                /** Heartbeat heard. */
                heard: number;

                /** Heartbeat confirmed. */
                confirmed: number;

                /** Heartbeat rest. */
                rest: boolean;

                /** Heartbeat time. */
                time: number;

                /**
                 * Creates a new Heartbeat instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Heartbeat instance
                 */
                static create(properties: smalti.group.v1.Heartbeat.$Shape): smalti.group.v1.Heartbeat & smalti.group.v1.Heartbeat.$Shape;
                static create(properties?: smalti.group.v1.Heartbeat.$Properties): smalti.group.v1.Heartbeat;

                /**
                 * Encodes the specified Heartbeat message. Does not implicitly {@link smalti.group.v1.Heartbeat.verify|verify} messages.
                 * @param message Heartbeat message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Heartbeat.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Heartbeat message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Heartbeat & smalti.group.v1.Heartbeat.$Shape} Heartbeat
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Heartbeat & smalti.group.v1.Heartbeat.$Shape;
            }

            namespace Heartbeat {

                /** Properties of a Heartbeat. */
                interface $Properties {

                    /** Heartbeat term */
                    term?: (number|null);

                    /** Heartbeat commit */
                    commit?: (number|null);

                    /** Heartbeat leaderCommit */
                    leaderCommit?: (number|null);

                    /** Heartbeat round */
                    round?: (number|null);

                    /** Heartbeat logEnd */
                    logEnd?: (number|null);

                    /** Heartbeat heard */
                    heard?: (number|null);

                    /** Heartbeat confirmed */
                    confirmed?: (number|null);

                    /** Heartbeat rest */
                    rest?: (boolean|null);

                    /** Heartbeat time */
                    time?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Heartbeat. */
                type $Shape = smalti.group.v1.Heartbeat.$Properties;
            }

            /** Represents a HeartbeatReply. */
            class HeartbeatReply {

                /**
                 * Constructs a new HeartbeatReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.HeartbeatReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** HeartbeatReply term. */
                term: number;

                /** HeartbeatReply round. */
                round: number;

                /** HeartbeatReply match. */
                match: number;

                /** HeartbeatReply received. */
                received: number;

                /** HeartbeatReply session. */
                session: number;

                /** HeartbeatReply rest. */
                rest: boolean;

                /** HeartbeatReply clock. */
                clock: number;

                /** HeartbeatReply steady. */
                steady: boolean;

                /**
                 * Creates a new HeartbeatReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns HeartbeatReply instance
                 */
                static create(properties: smalti.group.v1.HeartbeatReply.$Shape): smalti.group.v1.HeartbeatReply & smalti.group.v1.HeartbeatReply.$Shape;
                static create(properties?: smalti.group.v1.HeartbeatReply.$Properties): smalti.group.v1.HeartbeatReply;

                /**
                 * Encodes the specified HeartbeatReply message. Does not implicitly {@link smalti.group.v1.HeartbeatReply.verify|verify} messages.
                 * @param message HeartbeatReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.HeartbeatReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a HeartbeatReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.HeartbeatReply & smalti.group.v1.HeartbeatReply.$Shape} HeartbeatReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.HeartbeatReply & smalti.group.v1.HeartbeatReply.$Shape;
            }

            namespace HeartbeatReply {

                /** Properties of a HeartbeatReply. */
                interface $Properties {

                    /** HeartbeatReply term */
                    term?: (number|null);

                    /** HeartbeatReply round */
                    round?: (number|null);

                    /** HeartbeatReply match */
                    match?: (number|null);

                    /** HeartbeatReply received */
                    received?: (number|null);

                    /** HeartbeatReply session */
                    session?: (number|null);

                    /** HeartbeatReply rest */
                    rest?: (boolean|null);

                    /** HeartbeatReply clock */
                    clock?: (number|null);

                    /** HeartbeatReply steady */
                    steady?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a HeartbeatReply. */
                type $Shape = smalti.group.v1.HeartbeatReply.$Properties;
            }

            /** Represents a Vote. */
            class Vote {

                /**
                 * Constructs a new Vote.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Vote.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Vote term. */
                term: number;

                /** Vote lastIndex. */
                lastIndex: number;

                /** Vote lastTerm. */
                lastTerm: number;

                /** Vote transfer. */
                transfer: boolean;

                /**
                 * Creates a new Vote instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Vote instance
                 */
                static create(properties: smalti.group.v1.Vote.$Shape): smalti.group.v1.Vote & smalti.group.v1.Vote.$Shape;
                static create(properties?: smalti.group.v1.Vote.$Properties): smalti.group.v1.Vote;

                /**
                 * Encodes the specified Vote message. Does not implicitly {@link smalti.group.v1.Vote.verify|verify} messages.
                 * @param message Vote message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Vote.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Vote message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Vote & smalti.group.v1.Vote.$Shape} Vote
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Vote & smalti.group.v1.Vote.$Shape;
            }

            namespace Vote {

                /** Properties of a Vote. */
                interface $Properties {

                    /** Vote term */
                    term?: (number|null);

                    /** Vote lastIndex */
                    lastIndex?: (number|null);

                    /** Vote lastTerm */
                    lastTerm?: (number|null);

                    /** Vote transfer */
                    transfer?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Vote. */
                type $Shape = smalti.group.v1.Vote.$Properties;
            }

            /** Represents a TimeoutNow. */
            class TimeoutNow {

                /**
                 * Constructs a new TimeoutNow.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.TimeoutNow.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** TimeoutNow term. */
                term: number;

                /**
                 * Creates a new TimeoutNow instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns TimeoutNow instance
                 */
                static create(properties: smalti.group.v1.TimeoutNow.$Shape): smalti.group.v1.TimeoutNow & smalti.group.v1.TimeoutNow.$Shape;
                static create(properties?: smalti.group.v1.TimeoutNow.$Properties): smalti.group.v1.TimeoutNow;

                /**
                 * Encodes the specified TimeoutNow message. Does not implicitly {@link smalti.group.v1.TimeoutNow.verify|verify} messages.
                 * @param message TimeoutNow message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.TimeoutNow.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a TimeoutNow message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.TimeoutNow & smalti.group.v1.TimeoutNow.$Shape} TimeoutNow
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.TimeoutNow & smalti.group.v1.TimeoutNow.$Shape;
            }

            namespace TimeoutNow {

                /** Properties of a TimeoutNow. */
                interface $Properties {

                    /** TimeoutNow term */
                    term?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a TimeoutNow. */
                type $Shape = smalti.group.v1.TimeoutNow.$Properties;
            }

            /** Represents a Removed. */
            class Removed {

                /**
                 * Constructs a new Removed.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Removed.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Removed term. */
                term: number;

                /** Removed at. */
                at: number;

                /**
                 * Creates a new Removed instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Removed instance
                 */
                static create(properties: smalti.group.v1.Removed.$Shape): smalti.group.v1.Removed & smalti.group.v1.Removed.$Shape;
                static create(properties?: smalti.group.v1.Removed.$Properties): smalti.group.v1.Removed;

                /**
                 * Encodes the specified Removed message. Does not implicitly {@link smalti.group.v1.Removed.verify|verify} messages.
                 * @param message Removed message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Removed.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Removed message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Removed & smalti.group.v1.Removed.$Shape} Removed
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Removed & smalti.group.v1.Removed.$Shape;
            }

            namespace Removed {

                /** Properties of a Removed. */
                interface $Properties {

                    /** Removed term */
                    term?: (number|null);

                    /** Removed at */
                    at?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Removed. */
                type $Shape = smalti.group.v1.Removed.$Properties;
            }

            /** Represents a MemberRequest. */
            class MemberRequest {

                /**
                 * Constructs a new MemberRequest.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.MemberRequest.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** MemberRequest id. */
                id: number;

                /** MemberRequest changes. */
                changes: smalti.group.v1.MemberChange.$Properties[];

                /** MemberRequest force. */
                force: boolean;

                /** MemberRequest transfer. */
                transfer: boolean;

                /** MemberRequest to. */
                to: string;

                /** MemberRequest own. */
                own: boolean;

                /** MemberRequest asOf. */
                asOf: number;

                /** MemberRequest retire. */
                retire: boolean;

                /** MemberRequest remove. */
                remove: boolean;

                /** MemberRequest targetVoters. */
                targetVoters: number;

                /** MemberRequest checkReserve. */
                checkReserve: boolean;

                /** MemberRequest ticket. */
                ticket: string;

                /** MemberRequest mayWait. */
                mayWait: boolean;

                /**
                 * Creates a new MemberRequest instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns MemberRequest instance
                 */
                static create(properties: smalti.group.v1.MemberRequest.$Shape): smalti.group.v1.MemberRequest & smalti.group.v1.MemberRequest.$Shape;
                static create(properties?: smalti.group.v1.MemberRequest.$Properties): smalti.group.v1.MemberRequest;

                /**
                 * Encodes the specified MemberRequest message. Does not implicitly {@link smalti.group.v1.MemberRequest.verify|verify} messages.
                 * @param message MemberRequest message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.MemberRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a MemberRequest message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.MemberRequest & smalti.group.v1.MemberRequest.$Shape} MemberRequest
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.MemberRequest & smalti.group.v1.MemberRequest.$Shape;
            }

            namespace MemberRequest {

                /** Properties of a MemberRequest. */
                interface $Properties {

                    /** MemberRequest id */
                    id?: (number|null);

                    /** MemberRequest changes */
                    changes?: (smalti.group.v1.MemberChange.$Properties[]|null);

                    /** MemberRequest force */
                    force?: (boolean|null);

                    /** MemberRequest transfer */
                    transfer?: (boolean|null);

                    /** MemberRequest to */
                    to?: (string|null);

                    /** MemberRequest own */
                    own?: (boolean|null);

                    /** MemberRequest asOf */
                    asOf?: (number|null);

                    /** MemberRequest retire */
                    retire?: (boolean|null);

                    /** MemberRequest remove */
                    remove?: (boolean|null);

                    /** MemberRequest targetVoters */
                    targetVoters?: (number|null);

                    /** MemberRequest checkReserve */
                    checkReserve?: (boolean|null);

                    /** MemberRequest ticket */
                    ticket?: (string|null);

                    /** MemberRequest mayWait */
                    mayWait?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a MemberRequest. */
                type $Shape = smalti.group.v1.MemberRequest.$Properties;
            }

            /** Represents a MemberChange. */
            class MemberChange {

                /**
                 * Constructs a new MemberChange.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.MemberChange.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** MemberChange kind. */
                kind: number;

                /** MemberChange id. */
                id: string;

                /** MemberChange incarnation. */
                incarnation: string;

                /** MemberChange address. */
                address: string;

                /** MemberChange preference. */
                preference: number;

                /**
                 * Creates a new MemberChange instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns MemberChange instance
                 */
                static create(properties: smalti.group.v1.MemberChange.$Shape): smalti.group.v1.MemberChange & smalti.group.v1.MemberChange.$Shape;
                static create(properties?: smalti.group.v1.MemberChange.$Properties): smalti.group.v1.MemberChange;

                /**
                 * Encodes the specified MemberChange message. Does not implicitly {@link smalti.group.v1.MemberChange.verify|verify} messages.
                 * @param message MemberChange message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.MemberChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a MemberChange message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.MemberChange & smalti.group.v1.MemberChange.$Shape} MemberChange
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.MemberChange & smalti.group.v1.MemberChange.$Shape;
            }

            namespace MemberChange {

                /** Properties of a MemberChange. */
                interface $Properties {

                    /** MemberChange kind */
                    kind?: (number|null);

                    /** MemberChange id */
                    id?: (string|null);

                    /** MemberChange incarnation */
                    incarnation?: (string|null);

                    /** MemberChange address */
                    address?: (string|null);

                    /** MemberChange preference */
                    preference?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a MemberChange. */
                type $Shape = smalti.group.v1.MemberChange.$Properties;
            }

            /** Represents a MemberReply. */
            class MemberReply {

                /**
                 * Constructs a new MemberReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.MemberReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** MemberReply id. */
                id: number;

                /** MemberReply refusal. */
                refusal: string;

                /** MemberReply text. */
                text: string;

                /** MemberReply index. */
                index: number;

                /** MemberReply addresses. */
                addresses: string[];

                /**
                 * Creates a new MemberReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns MemberReply instance
                 */
                static create(properties: smalti.group.v1.MemberReply.$Shape): smalti.group.v1.MemberReply & smalti.group.v1.MemberReply.$Shape;
                static create(properties?: smalti.group.v1.MemberReply.$Properties): smalti.group.v1.MemberReply;

                /**
                 * Encodes the specified MemberReply message. Does not implicitly {@link smalti.group.v1.MemberReply.verify|verify} messages.
                 * @param message MemberReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.MemberReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a MemberReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.MemberReply & smalti.group.v1.MemberReply.$Shape} MemberReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.MemberReply & smalti.group.v1.MemberReply.$Shape;
            }

            namespace MemberReply {

                /** Properties of a MemberReply. */
                interface $Properties {

                    /** MemberReply id */
                    id?: (number|null);

                    /** MemberReply refusal */
                    refusal?: (string|null);

                    /** MemberReply text */
                    text?: (string|null);

                    /** MemberReply index */
                    index?: (number|null);

                    /** MemberReply addresses */
                    addresses?: (string[]|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a MemberReply. */
                type $Shape = smalti.group.v1.MemberReply.$Properties;
            }

            /** Represents a CheckpointReport. */
            class CheckpointReport {

                /**
                 * Constructs a new CheckpointReport.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.CheckpointReport.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** CheckpointReport marker. */
                marker: number;

                /** CheckpointReport root. */
                root: Uint8Array;

                /** CheckpointReport format. */
                format: number;

                /** CheckpointReport machine. */
                machine: number;

                /** CheckpointReport wanted. */
                wanted: number;

                /** CheckpointReport failedIndex. */
                failedIndex: number;

                /** CheckpointReport failedTerm. */
                failedTerm: number;

                /** CheckpointReport failedChecksum. */
                failedChecksum: number;

                /** CheckpointReport progress. */
                progress: number;

                /** CheckpointReport gaveUp. */
                gaveUp: number;

                /** CheckpointReport convertTo. */
                convertTo: string;

                /** CheckpointReport requested. */
                requested: number;

                /**
                 * Creates a new CheckpointReport instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns CheckpointReport instance
                 */
                static create(properties: smalti.group.v1.CheckpointReport.$Shape): smalti.group.v1.CheckpointReport & smalti.group.v1.CheckpointReport.$Shape;
                static create(properties?: smalti.group.v1.CheckpointReport.$Properties): smalti.group.v1.CheckpointReport;

                /**
                 * Encodes the specified CheckpointReport message. Does not implicitly {@link smalti.group.v1.CheckpointReport.verify|verify} messages.
                 * @param message CheckpointReport message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.CheckpointReport.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a CheckpointReport message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.CheckpointReport & smalti.group.v1.CheckpointReport.$Shape} CheckpointReport
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.CheckpointReport & smalti.group.v1.CheckpointReport.$Shape;
            }

            namespace CheckpointReport {

                /** Properties of a CheckpointReport. */
                interface $Properties {

                    /** CheckpointReport marker */
                    marker?: (number|null);

                    /** CheckpointReport root */
                    root?: (Uint8Array|null);

                    /** CheckpointReport format */
                    format?: (number|null);

                    /** CheckpointReport machine */
                    machine?: (number|null);

                    /** CheckpointReport wanted */
                    wanted?: (number|null);

                    /** CheckpointReport failedIndex */
                    failedIndex?: (number|null);

                    /** CheckpointReport failedTerm */
                    failedTerm?: (number|null);

                    /** CheckpointReport failedChecksum */
                    failedChecksum?: (number|null);

                    /** CheckpointReport progress */
                    progress?: (number|null);

                    /** CheckpointReport gaveUp */
                    gaveUp?: (number|null);

                    /** CheckpointReport convertTo */
                    convertTo?: (string|null);

                    /** CheckpointReport requested */
                    requested?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a CheckpointReport. */
                type $Shape = smalti.group.v1.CheckpointReport.$Properties;
            }

            /** Represents a VoteReply. */
            class VoteReply {

                /**
                 * Constructs a new VoteReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.VoteReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** VoteReply term. */
                term: number;

                /** VoteReply granted. */
                granted: boolean;

                /** VoteReply doubtful. */
                doubtful: boolean;

                /** VoteReply clock. */
                clock: number;

                /** VoteReply appendedIndex. */
                appendedIndex: number;

                /** VoteReply appendedTerm. */
                appendedTerm: number;

                /** VoteReply appendedTime. */
                appendedTime: number;

                /**
                 * Creates a new VoteReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns VoteReply instance
                 */
                static create(properties: smalti.group.v1.VoteReply.$Shape): smalti.group.v1.VoteReply & smalti.group.v1.VoteReply.$Shape;
                static create(properties?: smalti.group.v1.VoteReply.$Properties): smalti.group.v1.VoteReply;

                /**
                 * Encodes the specified VoteReply message. Does not implicitly {@link smalti.group.v1.VoteReply.verify|verify} messages.
                 * @param message VoteReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.VoteReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a VoteReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.VoteReply & smalti.group.v1.VoteReply.$Shape} VoteReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.VoteReply & smalti.group.v1.VoteReply.$Shape;
            }

            namespace VoteReply {

                /** Properties of a VoteReply. */
                interface $Properties {

                    /** VoteReply term */
                    term?: (number|null);

                    /** VoteReply granted */
                    granted?: (boolean|null);

                    /** VoteReply doubtful */
                    doubtful?: (boolean|null);

                    /** VoteReply clock */
                    clock?: (number|null);

                    /** VoteReply appendedIndex */
                    appendedIndex?: (number|null);

                    /** VoteReply appendedTerm */
                    appendedTerm?: (number|null);

                    /** VoteReply appendedTime */
                    appendedTime?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a VoteReply. */
                type $Shape = smalti.group.v1.VoteReply.$Properties;
            }

            /** Represents a ReadIndex. */
            class ReadIndex {

                /**
                 * Constructs a new ReadIndex.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.ReadIndex.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** ReadIndex term. */
                term: number;

                /** ReadIndex id. */
                id: number;

                /**
                 * Creates a new ReadIndex instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns ReadIndex instance
                 */
                static create(properties: smalti.group.v1.ReadIndex.$Shape): smalti.group.v1.ReadIndex & smalti.group.v1.ReadIndex.$Shape;
                static create(properties?: smalti.group.v1.ReadIndex.$Properties): smalti.group.v1.ReadIndex;

                /**
                 * Encodes the specified ReadIndex message. Does not implicitly {@link smalti.group.v1.ReadIndex.verify|verify} messages.
                 * @param message ReadIndex message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.ReadIndex.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a ReadIndex message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.ReadIndex & smalti.group.v1.ReadIndex.$Shape} ReadIndex
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.ReadIndex & smalti.group.v1.ReadIndex.$Shape;
            }

            namespace ReadIndex {

                /** Properties of a ReadIndex. */
                interface $Properties {

                    /** ReadIndex term */
                    term?: (number|null);

                    /** ReadIndex id */
                    id?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a ReadIndex. */
                type $Shape = smalti.group.v1.ReadIndex.$Properties;
            }

            /** Represents a ReadIndexReply. */
            class ReadIndexReply {

                /**
                 * Constructs a new ReadIndexReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.ReadIndexReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** ReadIndexReply term. */
                term: number;

                /** ReadIndexReply id. */
                id: number;

                /** ReadIndexReply index. */
                index: number;

                /** ReadIndexReply stamp. */
                stamp: number;

                /**
                 * Creates a new ReadIndexReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns ReadIndexReply instance
                 */
                static create(properties: smalti.group.v1.ReadIndexReply.$Shape): smalti.group.v1.ReadIndexReply & smalti.group.v1.ReadIndexReply.$Shape;
                static create(properties?: smalti.group.v1.ReadIndexReply.$Properties): smalti.group.v1.ReadIndexReply;

                /**
                 * Encodes the specified ReadIndexReply message. Does not implicitly {@link smalti.group.v1.ReadIndexReply.verify|verify} messages.
                 * @param message ReadIndexReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.ReadIndexReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a ReadIndexReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.ReadIndexReply & smalti.group.v1.ReadIndexReply.$Shape} ReadIndexReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.ReadIndexReply & smalti.group.v1.ReadIndexReply.$Shape;
            }

            namespace ReadIndexReply {

                /** Properties of a ReadIndexReply. */
                interface $Properties {

                    /** ReadIndexReply term */
                    term?: (number|null);

                    /** ReadIndexReply id */
                    id?: (number|null);

                    /** ReadIndexReply index */
                    index?: (number|null);

                    /** ReadIndexReply stamp */
                    stamp?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a ReadIndexReply. */
                type $Shape = smalti.group.v1.ReadIndexReply.$Properties;
            }

            /** Represents a Forward. */
            class Forward {

                /**
                 * Constructs a new Forward.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Forward.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Forward term. */
                term: number;

                /** Forward id. */
                id: number;

                /** Forward envelopes. */
                envelopes: Uint8Array[];

                /** Forward barriers. */
                barriers: boolean;

                /**
                 * Creates a new Forward instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Forward instance
                 */
                static create(properties: smalti.group.v1.Forward.$Shape): smalti.group.v1.Forward & smalti.group.v1.Forward.$Shape;
                static create(properties?: smalti.group.v1.Forward.$Properties): smalti.group.v1.Forward;

                /**
                 * Encodes the specified Forward message. Does not implicitly {@link smalti.group.v1.Forward.verify|verify} messages.
                 * @param message Forward message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Forward.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Forward message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Forward & smalti.group.v1.Forward.$Shape} Forward
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Forward & smalti.group.v1.Forward.$Shape;
            }

            namespace Forward {

                /** Properties of a Forward. */
                interface $Properties {

                    /** Forward term */
                    term?: (number|null);

                    /** Forward id */
                    id?: (number|null);

                    /** Forward envelopes */
                    envelopes?: (Uint8Array[]|null);

                    /** Forward barriers */
                    barriers?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Forward. */
                type $Shape = smalti.group.v1.Forward.$Properties;
            }

            /** Represents a ForwardReply. */
            class ForwardReply {

                /**
                 * Constructs a new ForwardReply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.ForwardReply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** ForwardReply term. */
                term: number;

                /** ForwardReply id. */
                id: number;

                /** ForwardReply first. */
                first: number;

                /** ForwardReply full. */
                full: boolean;

                /** ForwardReply rejected. */
                rejected: number;

                /** ForwardReply reason. */
                reason: string;

                /**
                 * Creates a new ForwardReply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns ForwardReply instance
                 */
                static create(properties: smalti.group.v1.ForwardReply.$Shape): smalti.group.v1.ForwardReply & smalti.group.v1.ForwardReply.$Shape;
                static create(properties?: smalti.group.v1.ForwardReply.$Properties): smalti.group.v1.ForwardReply;

                /**
                 * Encodes the specified ForwardReply message. Does not implicitly {@link smalti.group.v1.ForwardReply.verify|verify} messages.
                 * @param message ForwardReply message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.ForwardReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a ForwardReply message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.ForwardReply & smalti.group.v1.ForwardReply.$Shape} ForwardReply
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.ForwardReply & smalti.group.v1.ForwardReply.$Shape;
            }

            namespace ForwardReply {

                /** Properties of a ForwardReply. */
                interface $Properties {

                    /** ForwardReply term */
                    term?: (number|null);

                    /** ForwardReply id */
                    id?: (number|null);

                    /** ForwardReply first */
                    first?: (number|null);

                    /** ForwardReply full */
                    full?: (boolean|null);

                    /** ForwardReply rejected */
                    rejected?: (number|null);

                    /** ForwardReply reason */
                    reason?: (string|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a ForwardReply. */
                type $Shape = smalti.group.v1.ForwardReply.$Properties;
            }

            /** Represents a CatchUp. */
            class CatchUp {

                /**
                 * Constructs a new CatchUp.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.CatchUp.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** CatchUp term. */
                term: number;

                /** CatchUp ticket. */
                ticket: number;

                /** CatchUp sinceIndex. */
                sinceIndex: number;

                /** CatchUp sinceTerm. */
                sinceTerm: number;

                /** CatchUp positionIndex. */
                positionIndex: number;

                /** CatchUp positionTerm. */
                positionTerm: number;

                /** CatchUp leaderCommit. */
                leaderCommit: number;

                /** CatchUp logEnd. */
                logEnd: number;

                /** CatchUp rowFirsts. */
                rowFirsts: number[];

                /** CatchUp rowTerms. */
                rowTerms: number[];

                /** CatchUp through. */
                through: number;

                /** CatchUp entries. */
                entries: Uint8Array;

                /** CatchUp anchorIndex. */
                anchorIndex: number;

                /** CatchUp anchorTerm. */
                anchorTerm: number;

                /** CatchUp anchorRoot. */
                anchorRoot: Uint8Array;

                /**
                 * Creates a new CatchUp instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns CatchUp instance
                 */
                static create(properties: smalti.group.v1.CatchUp.$Shape): smalti.group.v1.CatchUp & smalti.group.v1.CatchUp.$Shape;
                static create(properties?: smalti.group.v1.CatchUp.$Properties): smalti.group.v1.CatchUp;

                /**
                 * Encodes the specified CatchUp message. Does not implicitly {@link smalti.group.v1.CatchUp.verify|verify} messages.
                 * @param message CatchUp message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.CatchUp.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a CatchUp message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.CatchUp & smalti.group.v1.CatchUp.$Shape} CatchUp
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.CatchUp & smalti.group.v1.CatchUp.$Shape;
            }

            namespace CatchUp {

                /** Properties of a CatchUp. */
                interface $Properties {

                    /** CatchUp term */
                    term?: (number|null);

                    /** CatchUp ticket */
                    ticket?: (number|null);

                    /** CatchUp sinceIndex */
                    sinceIndex?: (number|null);

                    /** CatchUp sinceTerm */
                    sinceTerm?: (number|null);

                    /** CatchUp positionIndex */
                    positionIndex?: (number|null);

                    /** CatchUp positionTerm */
                    positionTerm?: (number|null);

                    /** CatchUp leaderCommit */
                    leaderCommit?: (number|null);

                    /** CatchUp logEnd */
                    logEnd?: (number|null);

                    /** CatchUp rowFirsts */
                    rowFirsts?: (number[]|null);

                    /** CatchUp rowTerms */
                    rowTerms?: (number[]|null);

                    /** CatchUp through */
                    through?: (number|null);

                    /** CatchUp entries */
                    entries?: (Uint8Array|null);

                    /** CatchUp anchorIndex */
                    anchorIndex?: (number|null);

                    /** CatchUp anchorTerm */
                    anchorTerm?: (number|null);

                    /** CatchUp anchorRoot */
                    anchorRoot?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a CatchUp. */
                type $Shape = smalti.group.v1.CatchUp.$Properties;
            }

            /** Represents a SyncMessage. */
            class SyncMessage {

                /**
                 * Constructs a new SyncMessage.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.SyncMessage.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** SyncMessage strategy. */
                strategy: string;

                /** SyncMessage version. */
                version: number;

                /** SyncMessage bytes. */
                bytes: Uint8Array;

                /** SyncMessage codec. */
                codec: string;

                /** SyncMessage plainLength. */
                plainLength: number;

                /** SyncMessage receipt. */
                receipt: number;

                /**
                 * Creates a new SyncMessage instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns SyncMessage instance
                 */
                static create(properties: smalti.group.v1.SyncMessage.$Shape): smalti.group.v1.SyncMessage & smalti.group.v1.SyncMessage.$Shape;
                static create(properties?: smalti.group.v1.SyncMessage.$Properties): smalti.group.v1.SyncMessage;

                /**
                 * Encodes the specified SyncMessage message. Does not implicitly {@link smalti.group.v1.SyncMessage.verify|verify} messages.
                 * @param message SyncMessage message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.SyncMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a SyncMessage message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.SyncMessage & smalti.group.v1.SyncMessage.$Shape} SyncMessage
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.SyncMessage & smalti.group.v1.SyncMessage.$Shape;
            }

            namespace SyncMessage {

                /** Properties of a SyncMessage. */
                interface $Properties {

                    /** SyncMessage strategy */
                    strategy?: (string|null);

                    /** SyncMessage version */
                    version?: (number|null);

                    /** SyncMessage bytes */
                    bytes?: (Uint8Array|null);

                    /** SyncMessage codec */
                    codec?: (string|null);

                    /** SyncMessage plainLength */
                    plainLength?: (number|null);

                    /** SyncMessage receipt */
                    receipt?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a SyncMessage. */
                type $Shape = smalti.group.v1.SyncMessage.$Properties;
            }

            /** Represents a SyncReceipt. */
            class SyncReceipt {

                /**
                 * Constructs a new SyncReceipt.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.SyncReceipt.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** SyncReceipt id. */
                id: number;

                /**
                 * Creates a new SyncReceipt instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns SyncReceipt instance
                 */
                static create(properties: smalti.group.v1.SyncReceipt.$Shape): smalti.group.v1.SyncReceipt & smalti.group.v1.SyncReceipt.$Shape;
                static create(properties?: smalti.group.v1.SyncReceipt.$Properties): smalti.group.v1.SyncReceipt;

                /**
                 * Encodes the specified SyncReceipt message. Does not implicitly {@link smalti.group.v1.SyncReceipt.verify|verify} messages.
                 * @param message SyncReceipt message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.SyncReceipt.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a SyncReceipt message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.SyncReceipt & smalti.group.v1.SyncReceipt.$Shape} SyncReceipt
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.SyncReceipt & smalti.group.v1.SyncReceipt.$Shape;
            }

            namespace SyncReceipt {

                /** Properties of a SyncReceipt. */
                interface $Properties {

                    /** SyncReceipt id */
                    id?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a SyncReceipt. */
                type $Shape = smalti.group.v1.SyncReceipt.$Properties;
            }

            /** Represents a SyncOffers. */
            class SyncOffers {

                /**
                 * Constructs a new SyncOffers.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.SyncOffers.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** SyncOffers offers. */
                offers: smalti.group.v1.SyncOffer.$Properties[];

                /** SyncOffers ask. */
                ask: boolean;

                /** SyncOffers codecs. */
                codecs: string;

                /**
                 * Creates a new SyncOffers instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns SyncOffers instance
                 */
                static create(properties: smalti.group.v1.SyncOffers.$Shape): smalti.group.v1.SyncOffers & smalti.group.v1.SyncOffers.$Shape;
                static create(properties?: smalti.group.v1.SyncOffers.$Properties): smalti.group.v1.SyncOffers;

                /**
                 * Encodes the specified SyncOffers message. Does not implicitly {@link smalti.group.v1.SyncOffers.verify|verify} messages.
                 * @param message SyncOffers message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.SyncOffers.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a SyncOffers message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.SyncOffers & smalti.group.v1.SyncOffers.$Shape} SyncOffers
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.SyncOffers & smalti.group.v1.SyncOffers.$Shape;
            }

            namespace SyncOffers {

                /** Properties of a SyncOffers. */
                interface $Properties {

                    /** SyncOffers offers */
                    offers?: (smalti.group.v1.SyncOffer.$Properties[]|null);

                    /** SyncOffers ask */
                    ask?: (boolean|null);

                    /** SyncOffers codecs */
                    codecs?: (string|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a SyncOffers. */
                type $Shape = smalti.group.v1.SyncOffers.$Properties;
            }

            /** Represents a SyncOffer. */
            class SyncOffer {

                /**
                 * Constructs a new SyncOffer.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.SyncOffer.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** SyncOffer strategy. */
                strategy: string;

                /** SyncOffer min. */
                min: number;

                /** SyncOffer max. */
                max: number;

                /** SyncOffer signature. */
                signature: string;

                /**
                 * Creates a new SyncOffer instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns SyncOffer instance
                 */
                static create(properties: smalti.group.v1.SyncOffer.$Shape): smalti.group.v1.SyncOffer & smalti.group.v1.SyncOffer.$Shape;
                static create(properties?: smalti.group.v1.SyncOffer.$Properties): smalti.group.v1.SyncOffer;

                /**
                 * Encodes the specified SyncOffer message. Does not implicitly {@link smalti.group.v1.SyncOffer.verify|verify} messages.
                 * @param message SyncOffer message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.SyncOffer.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a SyncOffer message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.SyncOffer & smalti.group.v1.SyncOffer.$Shape} SyncOffer
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.SyncOffer & smalti.group.v1.SyncOffer.$Shape;
            }

            namespace SyncOffer {

                /** Properties of a SyncOffer. */
                interface $Properties {

                    /** SyncOffer strategy */
                    strategy?: (string|null);

                    /** SyncOffer min */
                    min?: (number|null);

                    /** SyncOffer max */
                    max?: (number|null);

                    /** SyncOffer signature */
                    signature?: (string|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a SyncOffer. */
                type $Shape = smalti.group.v1.SyncOffer.$Properties;
            }

            /** Represents a Birth. */
            class Birth {

                /**
                 * Constructs a new Birth.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.group.v1.Birth.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Birth entry. */
                entry: Uint8Array;

                /** Birth member. */
                member: boolean;

                /**
                 * Creates a new Birth instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Birth instance
                 */
                static create(properties: smalti.group.v1.Birth.$Shape): smalti.group.v1.Birth & smalti.group.v1.Birth.$Shape;
                static create(properties?: smalti.group.v1.Birth.$Properties): smalti.group.v1.Birth;

                /**
                 * Encodes the specified Birth message. Does not implicitly {@link smalti.group.v1.Birth.verify|verify} messages.
                 * @param message Birth message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.group.v1.Birth.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Birth message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.group.v1.Birth & smalti.group.v1.Birth.$Shape} Birth
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.group.v1.Birth & smalti.group.v1.Birth.$Shape;
            }

            namespace Birth {

                /** Properties of a Birth. */
                interface $Properties {

                    /** Birth entry */
                    entry?: (Uint8Array|null);

                    /** Birth member */
                    member?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Birth. */
                type $Shape = smalti.group.v1.Birth.$Properties;
            }
        }
    }
}
