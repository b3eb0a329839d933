export const CLUSTER = `
message Member {
  uint64 ID = 1; string name = 2; repeated string peerURLs = 3; repeated string clientURLs = 4; bool isLearner = 5;
}
message MemberId { uint64 ID = 1; }
message MemberAddRequest { repeated string peerURLs = 1; bool isLearner = 2; }
message MemberAddResponse { ResponseHeader header = 1; Member member = 2; repeated Member members = 3; }
message MemberUpdateRequest { uint64 ID = 1; repeated string peerURLs = 2; }
message MoveLeaderRequest { uint64 targetID = 1; }
message MemberListRequest { bool linearizable = 1; }
message MemberListResponse { ResponseHeader header = 1; repeated Member members = 2; }
`;
